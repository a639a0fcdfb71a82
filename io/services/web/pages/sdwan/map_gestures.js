// Moves the geographic map with the mouse, fingers and keys. The page keeps its scrolling: the wheel zooms only with Ctrl, and
// the style sheet leaves the vertical swipe of one finger to the browser.

/**
 * Zooms by `factor`, and brings what is at the pixel `from` to the pixel `to`. Both count from the middle of the map.
 * @typedef {(factor: number, from?: number[], to?: number[]) => void} Move
 */

const CLICK_PX = 4; // a pointer that moves farther drags
const STEP_PX = 80;
/** @type {Record<string, Parameters<Move>>} */
const KEYS = {
  "+": [2], "=": [2], "-": [0.5],
  ArrowLeft: [1, [-STEP_PX, 0]], ArrowRight: [1, [STEP_PX, 0]], ArrowUp: [1, [0, -STEP_PX]], ArrowDown: [1, [0, STEP_PX]],
};

/** @type {(element: HTMLElement, event: MouseEvent) => number[]} */
function pixel_in(element, { clientX, clientY }) {
  const { left, top, width, height } = element.getBoundingClientRect();
  return [clientX - left - width / 2, clientY - top - height / 2];
}

/** @type {(from: number[], to: number[]) => number} */
const distance = (from, to) => Math.hypot(to[0] - from[0], to[1] - from[1]);

/** One pointer drags, and two also pinch. @type {(element: HTMLElement, move: Move) => void} */
function follow_pointers(element, move) {
  /** @type {Map<number, number[]>} */
  const pointers = new Map();
  let has_dragged = false;
  element.addEventListener("pointerdown", event => {
    if (event.isPrimary) pointers.clear();
    if (event.button === 0) pointers.set(event.pointerId, pixel_in(element, event));
  });
  element.addEventListener("pointermove", event => {
    const [from, to] = [pointers.get(event.pointerId), pixel_in(element, event)];
    if (!from || !event.buttons || (!has_dragged && distance(from, to) < CLICK_PX)) return;
    // The browser is about to scroll the page.
    if (!has_dragged && event.pointerType === "touch" && pointers.size === 1 && Math.abs(to[1] - from[1]) > Math.abs(to[0] - from[0])) return;
    has_dragged = true;
    element.setPointerCapture(event.pointerId);
    const other = [...pointers.values()].find(pixel => pixel !== from);
    pointers.set(event.pointerId, to);
    if (!other) return move(1, from, to);
    const [before, after] = [from, to].map(([x, y]) => [(x + other[0]) / 2, (y + other[1]) / 2]);
    move((distance(to, other) || 1) / (distance(from, other) || 1), before, after);
  });
  const release = (/** @type {PointerEvent} */ event) => {
    pointers.delete(event.pointerId);
    // The click that ends a drag comes before the timer.
    if (pointers.size === 0) setTimeout(() => (has_dragged = false));
  };
  element.addEventListener("pointerup", release);
  element.addEventListener("pointercancel", release);
  element.addEventListener("dragstart", event => event.preventDefault());
  const ignore_after_drag = (/** @type {MouseEvent} */ event) => {
    if (!has_dragged) return;
    event.preventDefault();
    event.stopPropagation();
  };
  element.addEventListener("click", ignore_after_drag, { capture: true });
}

/** @type {(element: HTMLElement, move: Move, show_all: () => void) => void} */
export function follow_gestures(element, move, show_all) {
  follow_pointers(element, move);
  /** @type {(event: MouseEvent, factor: number) => void} */
  const zoom_at = (event, factor) => {
    event.preventDefault();
    move(factor, pixel_in(element, event), pixel_in(element, event));
  };
  element.addEventListener("dblclick", event => zoom_at(event, event.shiftKey ? 0.5 : 2));
  // A pinch on a touchpad arrives as many small turns with Ctrl. A wheel's notch is 100 or more, and is limited to a smaller step.
  element.addEventListener("wheel", event => {
    if (event.ctrlKey || event.metaKey) zoom_at(event, 2 ** Math.max(-0.5, Math.min(0.5, -event.deltaY / 60)));
  });
  element.addEventListener("keydown", event => {
    const step = KEYS[event.key];
    if (event.ctrlKey || event.metaKey || event.altKey || (!step && event.key !== "0")) return;
    event.preventDefault();
    element.focus({ preventScroll: true }); // the site that has the focus may move out of sight
    if (step) move(...step);
    else show_all();
  });
}
