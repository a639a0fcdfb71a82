// Cluster events on the History page: the open events, and the event that a notification links to.
import { h } from "./view.js";
import { app, notify, update } from "./state.js";
import { explain, read_all, write } from "./api.js";
import { start_command } from "./installation.js";
import { cluster_now, named } from "./network.js";
import { expire } from "./poll.js";
import { finding_text, help_for } from "./status.js";
import { button, card, command, count, duration, icon, pending, sentence, state, time_of } from "./ui.js";

const OPEN_SHOWN = 5;
/** The page that has a subject's id in its address, by the subject's kind. @type {Record<string, string>} */
const SUBJECT_PAGES = { node: "nodes", application: "applications", namespace: "state", site: "sites", policy: "policies" };

const linked_id = () => app.query.get("event");
const path_of = (/** @type {string} */ id) => `cluster/events/${encodeURIComponent(id)}`;

export const event_needs = () => [
  { name: "open_events", every: 2, load: () => read_all("cluster/events?state=open") },
  ...(linked_id() ? [{ name: "event", path: path_of(linked_id()), every: 2 }] : []),
];

/** @type {(event: Api.ClusterEvent, row: ?HTMLElement) => Promise<void>} */
async function acknowledge(event, row) {
  try {
    Object.assign(event, await write("POST", `${path_of(event.id)}/acknowledge`, undefined, { keyed: false }));
    row?.focus(); // the button disappears
  } catch (problem) {
    notify("critical", explain(problem, true));
  }
  expire("open_events", "events", "event");
  update();
}

/** @param {Api.ClusterEvent} event */
export const severity_of = ({ severity }) => h("b", { class: severity }, icon(severity), " ", sentence(severity));

/** @param {Api.ClusterEvent} event */
export const text_of = ({ text, subject }) => finding_text(text, subject.name);

/** @param {Api.ClusterEvent} event */
export function length_of({ began_at, ended_at }) {
  const length = duration((ended_at ? Date.parse(ended_at) : cluster_now()) - Date.parse(began_at));
  return ended_at ? `lasted ${length}` : `open for ${length}`;
}

/** @param {Api.EventSubject} subject */
function subject_link({ kind, id, name }) {
  if (kind === "balancer") return h("a", { href: "#/nodes" }, "Load balancers");
  if (!id || !SUBJECT_PAGES[kind]) return null;
  return h("a", { href: `#/${SUBJECT_PAGES[kind]}/${encodeURIComponent(id)}` }, `${sentence(kind)} `, named(name ?? id));
}

/** The line below an event's text. `times` says when it began or ended. @type {(event: Api.ClusterEvent, times: ?string) => object} */
export function facts_of({ subject, flaps, in_maintenance, acknowledged }, times) {
  const parts = [
    times,
    flaps > 0 && h("b", {}, `flapped ${flaps === 1 ? "once" : count(flaps, "time")}`),
    in_maintenance && "in maintenance",
    acknowledged && h("span", { title: time_of(acknowledged.at) }, "acknowledged by ", named(acknowledged.name)),
    subject_link(subject),
  ];
  return h("p", { class: "soft small" }, parts.filter(Boolean).map((part, at) => [at > 0 && " · ", part]));
}

/** For an unreachable node, the event's own command is a last resort, so the command that starts the node comes first. @param {Api.ClusterEvent} event */
export const help_of = event => [
  event.code === "silent" && event.subject.id && command(start_command([event.subject.id])),
  help_for(event),
];

/** @param {Api.ClusterEvent} event */
function event_row(event) {
  const { id, began_at, ended_at, acknowledged } = event;
  const onclick = (/** @type {{target: HTMLElement}} */ { target }) => acknowledge(event, target.closest("li"));
  return h(
    "li",
    { key: id, tabindex: -1 },
    severity_of(event),
    h(
      "div",
      {},
      h("p", {}, text_of(event)),
      facts_of(event, `Started ${time_of(began_at)}${ended_at ? ` · resolved ${time_of(ended_at)}` : ""}`),
      !ended_at && h("div", { class: "help" }, help_of(event)),
    ),
    h(
      "span",
      { class: "aside" },
      ended_at ? state("ok", `resolved, ${length_of(event)}`) : h("span", { class: "soft" }, length_of(event)),
      !ended_at && !acknowledged && button("Acknowledge", onclick, /** @type {any} */ ({ name: `Acknowledge: ${event.text}` })),
    ),
  );
}

/** @param {Api.ClusterEvent[]} events */
const event_list = events => h("ul", { class: "alarms events", role: "list" }, events.map(event_row));
/** @param {unknown} content */
const body = content => h("div", { class: "body" }, content);

/** The event that the URL names. Null until it is loaded, since `app.data` may still hold another event. @returns {?{value?: Api.ClusterEvent, problem?: RequestError}} */
const linked = () => (linked_id() && app.data.event?.path === path_of(linked_id()) ? app.data.event : null);

export function linked_event_card() {
  const data = linked();
  if (!data) return null;
  const missing =
    "Event not found. A loss of quorum is recorded once there is a leader again, and not at all if the reporting node was merely isolated. " +
    "Only recent events are retained.";
  const content = data.value
    ? event_list([data.value])
    : body(data.problem?.status === 404 ? h("p", { class: "soft" }, missing) : pending("event"));
  return h(
    "div",
    { class: "linked", key: `event ${linked_id()}`, mounted: () => scrollTo(0, 0) },
    card("Linked event", content, h("a", { href: "#/history" }, "Close")),
  );
}

/** @type {(a: Api.ClusterEvent, b: Api.ClusterEvent) => number} */
const by_urgency = (a, b) =>
  Number(b.severity === "critical") - Number(a.severity === "critical") || Date.parse(b.began_at) - Date.parse(a.began_at);

export function open_events_card() {
  const value = app.data.open_events?.value;
  const status = app.data.status?.value;
  /** @type {(content: unknown) => object} */
  const only = content => card("Open events", body(content));
  if (!value) return only(pending("open_events"));
  const others = value.filter((/** @type {Api.ClusterEvent} */ event) => event.id !== linked()?.value?.id).sort(by_urgency);
  const is_blind = status?.healthy === false;
  const blind = ["Events are not updated while writes are unavailable. See the ", h("a", { href: "#/overview" }, "Overview"), " for details."];
  if (others.length === 0) {
    if (is_blind) return only(h("p", {}, blind));
    return value.length > 0 ? null : only(h("p", {}, state("ok", "No open events."), h("span", { class: "soft" }, " Problems appear here once they have persisted for a few seconds.")));
  }
  const shows_all = Boolean(app.shows_all_events);
  const toggle = () => {
    app.shows_all_events = !shows_all;
    update();
  };
  return card(
    others.length < value.length ? "Other open events" : "Open events",
    event_list(shows_all ? others : others.slice(0, OPEN_SHOWN)),
    is_blind && h("span", { class: "soft small" }, blind),
    others.length > OPEN_SHOWN &&
      h(
        "button",
        { type: "button", class: "plain", "aria-expanded": String(shows_all), onclick: toggle },
        shows_all ? "Show fewer" : `Show all ${count(others.length, "event")}`,
      ),
  );
}
