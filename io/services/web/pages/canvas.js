// Draws a chart with Chart.js, which is loaded when the first chart is on the page.
import { update } from "./state.js";

/**
 * A value is null where no probe got a response, and undefined where nothing was measured.
 * @typedef {{name: unknown, values: (?number | undefined)[]}} Series
 * `times` are the beginnings of the steps, in ms. `marks` are vertical lines. `gap` is the text for an undefined value.
 * @typedef {{title: string, unit: string, times: number[], step: number, series: Series[], limit?: ?number,
 *   marks: {at: number, text: string}[], most?: number, gap?: string}} Plot
 */

const LIBRARY = "./chart.min.js"; // embed.cmake makes it from Debian's package
const RETRY_MS = 5000;
/** Series differ in their dashes too, for people who can't tell the colours apart. */
export const DASHES = [[], [7, 3], [2, 2], [9, 3, 2, 3]];
export const COLORS = 6;
/** The plot's distances from the edges of the canvas, in px. They are fixed, so that the time axes of a page line up. */
export const MARGIN = { left: 64, right: 16 };

/** @type {{Chart?: any, has_failed: boolean, attempts: number, next: number}} */
export const library = { has_failed: false, attempts: 0, next: 0 };

async function load_library() {
  if (Date.now() < library.next) return;
  library.next = Infinity;
  try {
    // A browser remembers a failed import by its address.
    const { Chart } = await import(`${LIBRARY}#${++library.attempts}`);
    Object.assign(library, { Chart, has_failed: false });
  } catch {
    Object.assign(library, { has_failed: true, next: Date.now() + RETRY_MS });
  }
  update();
}

// In minutes.
const TICK_STEPS = [1 / 60, 1 / 12, 1 / 4, 1 / 2, 1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 7200, 14_400];
const TICK_PX = 76;

/** Puts the ticks at round local times. @param {any} axis */
function set_time_ticks(axis) {
  const most = Math.max(2, (axis.chart.width - MARGIN.left - MARGIN.right) / TICK_PX);
  const least = (axis.max - axis.min) / most / 60_000;
  const step = Math.round((TICK_STEPS.find(minutes => minutes >= least) ?? Math.ceil(least / 1440) * 1440) * 60_000);
  const offset = (/** @type {number} */ at) => new Date(at).getTimezoneOffset() * 60_000;
  axis.ticks = [];
  for (let local = Math.ceil((axis.min - offset(axis.min)) / step) * step; local + offset(local) <= axis.max; local += step)
    axis.ticks.push({ value: local + offset(local) });
}

/** @type {(at: number, index: number, ticks: {value: number}[]) => string} */
function time_label(at, _, ticks) {
  const date = new Date(at);
  const clock = date.toTimeString().slice(0, ticks.some(tick => tick.value % 60_000) ? 8 : 5);
  return clock === "00:00" ? date.toLocaleDateString("en-GB", { day: "numeric", month: "short" }) : clock;
}

/** A canvas can't resolve light-dark(), so the style sheet's colours are read from an element. @param {HTMLElement} canvas */
function palette(canvas) {
  const names = ["soft", "line", "critical", "critical-back", ...Array.from({ length: COLORS }, (_, at) => `series${at}`)];
  return Object.fromEntries(
    names.map(name => {
      canvas.style.color = `var(--${name})`;
      return [name, getComputedStyle(canvas).color];
    }),
  );
}

/** Draws the periods without a response, the limit and the marks. @type {(chart: any, plot: Plot, colors: Record<string, string>) => void} */
function annotate({ ctx, chartArea: { left, right, top, bottom }, scales: { x, y } }, plot, colors) {
  ctx.save();
  const width = (right - left) / plot.times.length;
  plot.times.forEach((_, at) => {
    const silent = plot.series.map(({ values }) => values[at] === null);
    ctx.fillStyle = colors["critical-back"];
    if (silent.every(Boolean)) ctx.fillRect(left + at * width, top, width + 1, bottom - top);
    silent.forEach((is_silent, number) => {
      ctx.fillStyle = silent.length > 1 ? colors[`series${number % COLORS}`] : colors.critical;
      if (is_silent) ctx.fillRect(left + at * width, top + 5 * number, width + 1, 4);
    });
  });
  /** @type {(color: string, dashes: number[], ends: number[]) => void} */
  const rule = (color, dashes, [x1, y1, x2, y2]) => {
    ctx.strokeStyle = ctx.fillStyle = color;
    ctx.setLineDash(dashes);
    ctx.stroke(new Path2D(`M${x1} ${y1}L${x2} ${y2}`));
  };
  ctx.font = `600 12px ${library.Chart.defaults.font.family}`;
  if (plot.limit != null) {
    const level = y.getPixelForValue(plot.limit);
    rule(colors.critical, [5, 4], [left, level, right, level]);
    const text = `limit ${plot.limit} ${plot.unit}`;
    ctx.clearRect(left + 3, level - 17, ctx.measureText(text).width + 6, 15);
    ctx.fillText(text, left + 6, level - 5);
  }
  ctx.textAlign = "center";
  let free = 0; // labels that would overlap are left out
  for (const mark of plot.marks) {
    const mark_x = x.getPixelForValue(mark.at);
    if (mark_x < left || mark_x > right) continue;
    rule(colors.soft, [2, 3], [mark_x, top - 3, mark_x, bottom]);
    const half = ctx.measureText(mark.text).width / 2 + 2;
    if (mark_x - half < free) continue;
    ctx.fillText(mark.text, mark_x, top - 6);
    free = mark_x + half;
  }
  ctx.restore();
}

/** @type {(plot: Plot, colors: Record<string, string>) => object} */
const options_of = (plot, colors) => ({
  animation: false,
  events: [],
  maintainAspectRatio: false,
  layout: { autoPadding: false, padding: { top: 18 } },
  scales: {
    x: {
      type: "linear",
      min: plot.times[0],
      max: plot.times[0] + plot.times.length * plot.step,
      afterBuildTicks: set_time_ticks,
      afterFit: (/** @type {any} */ axis) => (axis.paddingRight = MARGIN.right),
      grid: { drawOnChartArea: false, color: colors.line, borderColor: colors.line },
      ticks: { color: colors.soft, callback: time_label, maxRotation: 0, autoSkip: false },
    },
    y: {
      min: 0,
      max: plot.most,
      suggestedMax: plot.limit ? plot.limit * 1.1 : undefined,
      afterFit: (/** @type {any} */ axis) => (axis.width = MARGIN.left),
      grid: { color: colors.line, drawBorder: false, tickLength: 0 },
      ticks: {
        color: colors.soft,
        maxTicksLimit: 6,
        padding: 6,
        callback: (/** @type {number} */ value) =>
          `${value.toLocaleString("en", { notation: value < 10_000 ? "standard" : "compact", maximumSignificantDigits: 4 })} ${plot.unit}`,
      },
    },
  },
});

/** @type {(plot: Plot, colors: Record<string, string>) => object[]} */
const datasets_of = (plot, colors) =>
  plot.series.map(({ values }, number) => ({
    data: plot.times.map((at, index) => ({ x: at + plot.step / 2, y: values[index] ?? null })),
    borderColor: colors[`series${number % COLORS}`],
    backgroundColor: colors[`series${number % COLORS}`],
    borderDash: DASHES[number % DASHES.length],
    borderWidth: 1.6,
    borderJoinStyle: "round",
    clip: false,
    // A value between two gaps has no line.
    pointRadius: plot.times.map((_, at) => (values[at - 1] == null && values[at + 1] == null ? 1.2 : 0)),
  }));

/** @type {Map<HTMLCanvasElement, {chart?: any, drawn?: string, annotate?: (chart: any) => void}>} */
const charts = new Map();

/** Call it whenever the page is drawn. It does nothing if the canvas is up to date. @type {(canvas: HTMLCanvasElement, plot: Plot) => void} */
export function paint(canvas, plot) {
  if (!library.Chart) return void load_library();
  for (const [other, { chart }] of charts) if (!other.isConnected && charts.delete(other)) chart.destroy();
  if (!canvas.isConnected) return;
  const known = charts.get(canvas) ?? {};
  const theme = [document.documentElement.dataset.theme, matchMedia("(prefers-color-scheme: dark)").matches];
  const drawn = JSON.stringify([theme, plot.times[0], plot.step, plot.limit, plot.marks, plot.series.map(series => series.values.map(String))]);
  if (known.drawn === drawn) return;
  const colors = palette(canvas);
  const config = { data: { datasets: datasets_of(plot, colors) }, options: options_of(plot, colors) };
  charts.set(canvas, Object.assign(known, { drawn, annotate: (/** @type {any} */ chart) => annotate(chart, plot, colors) }));
  if (known.chart) return Object.assign(known.chart, config).update();
  library.Chart.defaults.font.family = getComputedStyle(canvas).fontFamily;
  const plugins = [{ id: "notes", afterDatasetsDraw: (/** @type {any} */ chart) => known.annotate?.(chart) }];
  known.chart = new library.Chart(canvas, { type: "line", ...config, plugins });
}
