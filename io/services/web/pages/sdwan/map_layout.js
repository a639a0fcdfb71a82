// Where the diagram puts the sites without coordinates, and their groups. Each gets a cell of a grid, so that no name covers
// another. The layout doesn't depend on states, so nothing moves when an uplink fails.

/**
 * @typedef {import("./map_model.js").Marker} Marker
 * @typedef {import("./map_model.js").Link} Link
 * Where a marker should be, from 0 to 1 in both directions.
 * @typedef {Map<Marker, number[]>} Targets
 */

const CELL_PX = { width: 104, height: 74 };
const CELLS_PER_MARKER = 1.7;
const ROWS_MIN = 7;
const BENDS = [0.06, -0.06, 0.14, -0.14, 0.22, -0.22, 0.32, -0.32]; // as parts of a link's length
const HUBS_MAX = 6;
const HUB_LINKS_MIN = 3;

/** @param {number[]} values */
const mean = values => values.reduce((sum, value) => sum + value, 0) / values.length;

/** Hubs in the middle, and around them the others, each on the side of its hub. @type {(markers: Marker[], neighbours: Map<Marker, Marker[]>) => Targets} */
function by_links(markers, neighbours) {
  const hubs = markers.filter(marker => !marker.is_group && Number(neighbours.get(marker)?.length) >= HUB_LINKS_MIN).slice(0, HUBS_MAX);
  const side = (/** @type {Marker} */ marker) => hubs.findIndex(hub => neighbours.get(marker)?.includes(hub));
  const ring = markers.filter(marker => !hubs.includes(marker)).sort((a, b) => side(a) - side(b) || a.name.localeCompare(b.name));
  /** @type {(turn: number, radius: number) => number[]} */
  const point = (turn, radius) => [0.5 - radius * Math.cos(turn * 2 * Math.PI), 0.5 - radius * Math.sin(turn * 2 * Math.PI)];
  const targets = new Map(ring.map((marker, at) => [marker, point(at / ring.length, 0.5)]));
  hubs.forEach((hub, number) => {
    const turns = ring.flatMap((marker, at) => (side(marker) === number ? at / ring.length : []));
    targets.set(hub, point(turns.length ? mean(turns) : number / hubs.length, hubs.length > 1 ? 0.2 : 0));
  });
  return targets;
}

/** The control point of the flattest curve that passes no third marker: a link there would seem to end at it. @type {(link: Link, markers: Marker[], height: number, width: number) => number[]} */
function control_point({ ends: [from, to] }, markers, height, width) {
  const others = markers.filter(marker => marker !== from && marker !== to);
  const steps = Math.ceil(Math.hypot(to.x - from.x, to.y - from.y) / 12);
  const points = BENDS.map(bend => [(from.x + to.x) / 2 + (to.y - from.y) * bend, (from.y + to.y) / 2 - (to.x - from.x) * bend]);
  const costs = points.map(([via_x, via_y]) => {
    let cost = 0;
    for (let step = 1; step < steps; ++step) {
      const t = step / steps;
      const x = (1 - t) ** 2 * from.x + 2 * t * (1 - t) * via_x + t * t * to.x;
      const y = (1 - t) ** 2 * from.y + 2 * t * (1 - t) * via_y + t * t * to.y;
      if (x < 0 || x > width || y < 0 || y > height) return Infinity;
      // Crossing a shape is worse than crossing the name below it.
      for (const marker of others) {
        const [across, down] = [Math.abs(x - marker.x), y - marker.y];
        if (across < 36 && down > -22 && down < 44) cost += across < 22 && down < 22 ? 4 : 1;
      }
    }
    return cost;
  });
  return points[costs.indexOf(Math.min(...costs))];
}

/** Sets `x` and `y` of each marker and `via` of each link, in px, and returns the height. @type {(all: Marker[], links: Link[], width: number) => number} */
export function lay_out(all, links, width) {
  /** @type {Map<Marker, Marker[]>} */
  const neighbours = new Map(all.map(marker => [marker, []]));
  for (const { ends } of links) ends.forEach((end, at) => neighbours.get(end)?.push(ends[1 - at]));
  // The markers with the most links choose their cells first.
  const markers = [...all].sort((a, b) => Number(neighbours.get(b)?.length) - Number(neighbours.get(a)?.length));
  const targets = by_links(markers, neighbours);
  const columns = Math.max(2, Math.floor(width / CELL_PX.width));
  const rows = Math.max(Math.min(ROWS_MIN, Math.ceil(markers.length / 2)), Math.ceil((markers.length * CELLS_PER_MARKER) / columns));
  const cell_width = width / columns;
  // Every other row is shifted, so that few links run through a third marker.
  const free = Array.from({ length: rows }, (_, row) =>
    Array.from({ length: columns - (row % 2) }, (_, column) => ({ x: (column + (row % 2 ? 1 : 0.5)) * cell_width, y: row * CELL_PX.height + 32 })),
  ).flat();
  for (const marker of markers) {
    const [across, down] = targets.get(marker) ?? [];
    const [x, y] = [cell_width / 2 + across * (width - cell_width), 32 + down * (rows - 1) * CELL_PX.height];
    const distances = free.map(cell => Math.hypot(cell.x - x, cell.y - y));
    Object.assign(marker, free.splice(distances.indexOf(Math.min(...distances)), 1)[0]);
  }
  const height = Math.max(...markers.map(marker => marker.y)) + CELL_PX.height - 16;
  for (const link of links) link.via = control_point(link, markers, height, width);
  return height;
}
