// Changes of leader on one axis with what users did.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { ask_nodes, may, read_all, who_answers } from "./api.js";
import { card, duration, moment, pending, search, table, title, under } from "./ui.js";
import { wake } from "./poll.js";
import { CAUSES, pause_of, timeline, window_of } from "./timeline.js";

const WINDOWS = [
  ["1", "1 hour"],
  ["24", "24 hours"],
  ["168", "7 days"],
];

const hours = () => app.hours ?? (window_of(app.data.history?.value?.changes ?? []) > 3_600_000 ? "24" : "1");
const begin = () => new Date(Date.now() - hours() * 3_600_000).toISOString();

const pause = change => pause_of(change, app.data.pauses?.value);

const who = record => {
  const known = [app.data.users, app.data.tokens].flatMap(data => data?.value?.items ?? []);
  return known.find(one => one.id === record.user_id)?.name ?? record.user_id ?? "the cluster";
};

export const history = {
  title: () => "History",
  needs: () => [
    { name: "history", path: "cluster/history", every: 3 },
    {
      name: "pauses",
      path: `pauses ${hours()} ${who_answers()}`,
      every: 10,
      load: () => ask_nodes(`metrics/timeseries?points=1000&from=${begin()}`),
    },
    ...(may("admin")
      ? [
          { name: "audit", path: "audit?limit=1000", every: 5 },
          { name: "users", every: 60, load: async () => ({ items: await read_all("users", false) }) },
          { name: "tokens", path: "tokens", every: 60 },
        ]
      : []),
  ],
  view() {
    const changes = app.data.history?.value?.changes;
    if (!changes) return [title("History"), pending("history")];
    const records = app.data.audit?.value?.items ?? [];
    return [
      title(
        "History",
        h(
          "label",
          { class: "check" },
          "Show",
          h(
            "select",
            {
              value: hours(),
              onchange: event => {
                app.hours = event.target.value;
                update();
                wake();
              },
            },
            WINDOWS.map(([value, text]) => h("option", { value, key: value }, text)),
          ),
        ),
      ),
      card(
        "Leader",
        [
          timeline(
            changes,
            window_of(changes, hours() * 3_600_000),
            app.data.pauses?.value,
            records.filter(record => !record.action.startsWith("session.")),
          ),
          table(
            "leaders",
            changes,
            [
              { name: "When", value: change => change.index, view: change => moment(change.time), width: "24%" },
              {
                name: "Leader",
                value: change => change.leader,
                view: change => [change.leader, under(CAUSES[change.cause] ?? change.cause)],
              },
              { name: "Cause", class: "middle", value: change => CAUSES[change.cause] ?? change.cause },
              {
                name: "Pause",
                class: "end",
                width: "12%",
                value: pause,
                view: change => (pause(change) == null ? "–" : duration(pause(change))),
              },
              { name: "Term", class: "middle end", value: change => change.term, width: "12%" },
            ],
            change => change.index,
          ),
        ],
        search("leaders", "leaders"),
      ),
      may("admin") &&
        card(
          "What users did",
          app.data.audit?.value
            ? table(
                "audit",
                records,
                [
                  { name: "When", value: record => record.revision, view: record => moment(record.at), width: "24%" },
                  { name: "Who", value: who },
                  {
                    name: "Action",
                    value: record => record.action,
                    view: record => [record.action, under(record.detail || record.object)],
                  },
                  {
                    name: "Details",
                    class: "middle",
                    width: "36%",
                    value: record => `${record.detail} ${record.object}`,
                    view: record =>
                      h("span", { title: `${record.object} ${record.detail}` }, record.detail || record.object),
                  },
                ],
                record => record.revision,
              )
            : h("div", { class: "body" }, pending("audit")),
          search("audit", "actions"),
        ),
    ];
  },
};
