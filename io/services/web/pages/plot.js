// A chart as part of a view: its values under the pointer or by keyboard, zoom, and its legend.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { COLORS, DASHES, MARGIN, library, paint } from "./canvas.js";
import { show_range, zoom } from "./range.js";
import { state, time_of } from "./ui.js";

/** @typedef {import("./canvas.js").Plot} Plot */

const DRAG_PX_MIN = 8;
const PAGE_STEPS = 10;

// All charts of a page have the same cursor, `app.cursor`: a time in ms, or null. `app.drag` is where a selection began.

/** @param {?number} at */
function point_at(at) {
  app.cursor = at;
  update();
}

/** The last step with a measurement; -1 if there is none. @param {Plot} plot */
function latest_index({ times, series }) {
  const known = (/** @type {number} */ at) => series.filter(({ values }) => values[at] !== undefined).length;
  let at = times.length - 1;
  while (at >= 0 && known(at) === 0) --at;
  // The last step has only begun, so some series may have no sample yet.
  return known(at - 1) > known(at) ? at - 1 : at;
}

/** @type {(value: ?number | undefined, plot: Plot) => string} */
const value_text = (value, { unit, gap = "no data" }) =>
  value === undefined
    ? gap
    : value === null
      ? "no response"
      : `${value.toLocaleString("en", { maximumFractionDigits: value < 1 ? 2 : 1 })} ${unit}`;

/** @type {(plot: Plot, index: number) => object} */
function controls({ times, step }, index) {
  const span = times.length * step;
  /** @param {PointerEvent} event */
  const time_under = event => {
    const { left, width } = /** @type {Element} */ (event.currentTarget).getBoundingClientRect();
    return times[0] + Math.min(0.9999, Math.max(0, (event.clientX - left) / width)) * span;
  };
  const leave = () => {
    app.drag = null;
    point_at(null);
  };
  return {
    onpointermove: (/** @type {PointerEvent} */ event) => point_at(time_under(event)),
    onpointerdown(/** @type {PointerEvent} */ event) {
      if (event.button !== 0) return;
      /** @type {Element} */ (event.currentTarget).setPointerCapture(event.pointerId);
      // A finger moves the cursor, since it can't hover.
      if (event.pointerType !== "touch") app.drag = { at: time_under(event), x: event.clientX };
      point_at(time_under(event));
    },
    onpointerup(/** @type {PointerEvent} */ event) {
      const [drag, at] = [app.drag, time_under(event)];
      app.drag = null;
      if (drag && Math.abs(event.clientX - drag.x) >= DRAG_PX_MIN) show_range(Math.min(drag.at, at), Math.max(drag.at, at));
    },
    onpointerleave: (/** @type {PointerEvent} */ event) => event.pointerType === "touch" || leave(),
    onpointercancel: leave,
    onblur: leave,
    onkeydown(/** @type {KeyboardEvent} */ event) {
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      // Keys can repeat faster than the page is drawn, so `index` may be out of date.
      const from = app.cursor == null ? index : Math.floor((app.cursor - times[0]) / step);
      const steps = { ArrowLeft: -1, ArrowRight: 1, PageDown: -PAGE_STEPS, PageUp: PAGE_STEPS, Home: -Infinity, End: Infinity }[event.key];
      const factor = { "+": 0.5, "=": 0.5, "-": 2 }[event.key];
      if (steps) point_at(times[Math.min(times.length - 1, Math.max(0, from + steps))]);
      else if (factor) zoom(factor, app.cursor ?? times[index]);
      else return;
      event.preventDefault();
    },
  };
}

/** @param {number} number of the series */
const swatch = number =>
  h(
    "svg",
    { class: "swatch", viewBox: "0 0 22 8", "aria-hidden": "true" },
    h("path", { d: "M0 4h22", stroke: `var(--series${number % COLORS})`, "stroke-dasharray": DASHES[number % DASHES.length].join(" ") || null }),
  );

/** @type {(view: any) => string} */
const plain_text = view => (Array.isArray(view) ? view.map(plain_text).join("") : view?.children ? plain_text(view.children) : view);

/** @param {Plot} plot */
export function plot_view(plot) {
  const { times, step, series, unit } = plot;
  const latest = latest_index(plot);
  if (latest < 0) return h("p", { class: "body soft" }, "No data for this time range.");
  const span = times.length * step;
  const has_cursor = app.cursor != null && app.cursor >= times[0] && app.cursor < times[0] + span;
  const index = has_cursor ? Math.floor((app.cursor - times[0]) / step) : latest;
  const texts = series.map(({ values }) => value_text(values[index], plot));
  const share = (/** @type {number} */ ms) => `${(ms / span) * 100}%`;
  const [begin, end] = app.drag ? [app.drag.at, app.cursor].sort((a, b) => a - b) : [times[index] + step / 2];
  return h(
    "figure",
    { class: "plot" },
    h(
      "div",
      { class: "area" },
      h("canvas", { "aria-hidden": "true", updated: (/** @type {HTMLCanvasElement} */ canvas) => paint(canvas, plot) }),
      h(
        "div",
        {
          class: "pointer",
          style: { left: `${MARGIN.left}px`, right: `${MARGIN.right}px` },
          tabindex: 0,
          role: "slider",
          "aria-label": `${plot.title} over time${plot.limit == null ? "" : `, limit ${plot.limit} ${unit}`}`,
          "aria-valuemin": 0,
          "aria-valuemax": times.length - 1,
          "aria-valuenow": index,
          "aria-valuetext": `${time_of(times[index])}: ${series.map((line, at) => `${plain_text(line.name)} ${texts[at]}`.trim()).join(", ")}`,
          ...controls(plot, index),
        },
        has_cursor && h("div", { style: { left: share(begin - times[0]), width: share((end ?? begin) - begin) } }),
        library.has_failed && h("p", {}, state("warning", "Failed to load the chart library. Retrying…")),
      ),
    ),
    h(
      "figcaption",
      { class: "small" },
      h("span", { class: "soft" }, time_of(times[index])),
      series.map((line, at) => h("span", {}, swatch(at), line.name, " ", h("b", {}, texts[at]))),
      series.some(line => line.values.includes(null)) && h("span", { class: "soft" }, "Top bar: no response"),
    ),
  );
}
