// What is wrong now, who led when, and one timeline of events, changes of leader and what users did.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { action_text } from "./actions.js";
import { event_needs, linked_event_card, open_events_card } from "./events.js";
import { entry_needs, timeline_card } from "./history_entries.js";
import { card, pending, title } from "./ui.js";
import { wake } from "./poll.js";
import { pauses_need, timeline, window_of } from "./timeline.js";

const WINDOWS = [
  ["1", "1 hour"],
  ["24", "24 hours"],
  ["168", "7 days"],
];

const hours = () => app.hours ?? (window_of(app.data.history?.value?.changes ?? []) > 3_600_000 ? "24" : "1");

const window_choice = () =>
  h(
    "label",
    { class: "check" },
    "Show",
    h(
      "select",
      {
        value: hours(),
        onchange: (/** @type {{target: HTMLSelectElement}} */ { target }) => {
          app.hours = target.value;
          update();
          wake();
        },
      },
      WINDOWS.map(([value, text]) => h("option", { value, key: value }, text)),
    ),
  );

function leader_card() {
  const changes = app.data.history?.value?.changes;
  if (!changes) return pending("history");
  /** @type {import("./actions.js").AuditRecord[]} */
  const records = app.data.audit?.value?.items ?? [];
  const marks = records
    .filter(record => !record.action.startsWith("session."))
    .map(record => ({ key: record.revision, at: record.at, title: action_text(record) }));
  return card("Leader", timeline(changes, window_of(changes, hours() * 3_600_000), app.data.pauses?.value, marks), window_choice());
}

export const history = {
  title: () => "History",
  needs: () => [
    ...event_needs(),
    { name: "history", path: "cluster/history", every: 3 },
    pauses_need(window_of(app.data.history?.value?.changes ?? [], hours() * 3_600_000)),
    ...entry_needs(),
  ],
  view: () => [title("History"), linked_event_card(), open_events_card(), leader_card(), timeline_card()],
};
