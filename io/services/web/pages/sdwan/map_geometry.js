// The arithmetic of the geographic map: what is in sight, and which sites are too close to be drawn apart.
// @ts-expect-error embed.cmake makes this module from Debian's package.
import { geoInterpolate, geoMercator, geoPath } from "./d3_geo.js";

/**
 * Longitude and latitude, in degrees.
 * @typedef {number[]} Position
 * A point of Mercator's square, from 0 to 1 eastwards and southwards. The square repeats to the east and the west.
 * @typedef {number[]} Point
 * The point in the middle of the frame, and the width of the whole world in px.
 * @typedef {{x: number, y: number, size: number}} Camera
 * @typedef {{width: number, height: number}} Frame
 */

/** At this size a pixel is 300 m at the equator. The coasts are too coarse for more. */
export const WORLD_PX_MAX = 2 ** 17;
const LATITUDE_MAX = 84; // the poles are infinitely far away
const MARGIN_PX = 44;

/** @param {number} size of the world, in px */
const mercator = size => geoMercator().scale(size / (2 * Math.PI)).translate([size / 2, size / 2]);
const SQUARE = mercator(1);

/** @type {(value: number, least: number, most: number) => number} */
const clamp = (value, least, most) => Math.max(least, Math.min(most, value));
/** The shorter way from one x to another, which may cross the date line. @type {(from: number, to: number) => number} */
const eastwards = (from, to) => to - from - Math.round(to - from);

/** @type {(position: Position) => Point} */
export const point_of = ([longitude, latitude]) => SQUARE([longitude, clamp(latitude, -LATITUDE_MAX, LATITUDE_MAX)]);
/** Halfway along the great circle. @type {(from: Position, to: Position) => Position} */
export const halfway = (from, to) => geoInterpolate(from, to)(0.5);

/** The world fills the frame, and no part of it appears twice. @type {(camera: Camera, frame: Frame) => Camera} */
export function confined(camera, { width, height }) {
  const size = clamp(camera.size, Math.max(width, height), WORLD_PX_MAX);
  return { x: camera.x - Math.floor(camera.x), y: clamp(camera.y, height / 2 / size, 1 - height / 2 / size), size };
}

/** The closest view of all these points, of which there is at least one. @type {(points: Point[], frame: Frame, size_max: number) => Camera} */
export function fitted(points, frame, size_max) {
  const [xs, ys] = [0, 1].map(axis => Float64Array.from(points, point => point[axis]).sort());
  // The widest gap between longitudes stays outside, so that Fiji and Samoa are neighbours.
  let [west, gap] = [xs[0], xs[0] + 1 - xs[xs.length - 1]];
  for (let at = 1; at < xs.length; ++at) if (xs[at] - xs[at - 1] > gap) [west, gap] = [xs[at], xs[at] - xs[at - 1]];
  const [across, down] = [Math.max(0, 1 - gap), ys[ys.length - 1] - ys[0]];
  const size = Math.min(size_max, (frame.width - 2 * MARGIN_PX) / across, (frame.height - 2 * MARGIN_PX) / down);
  return confined({ x: west + across / 2, y: ys[0] + down / 2, size }, frame);
}

/** Where a point appears in the frame, in px. @type {(point: Point, camera: Camera, frame: Frame) => number[]} */
export const pixel_of = ([x, y], camera, { width, height }) => [
  width / 2 + eastwards(camera.x, x) * camera.size,
  height / 2 + (y - camera.y) * camera.size,
];

/**
 * Zooms by `factor`, and brings what is at the pixel `from` to the pixel `to`. Both count from the middle of the frame.
 * @type {(camera: Camera, frame: Frame, factor: number, from: number[], to: number[]) => Camera}
 */
export function moved(camera, frame, factor, from, to) {
  const { size } = confined({ ...camera, size: camera.size * factor }, frame);
  const [x, y] = [camera.x, camera.y].map((middle, axis) => middle + from[axis] / camera.size - to[axis] / size);
  return confined({ x, y, size }, frame);
}

/** Draws the great circle between two positions as SVG path data. @type {(camera: Camera, frame: Frame) => (ends: Position[]) => string} */
export function great_circles({ x, y, size }, { width, height }) {
  const projection = mercator(size)
    .rotate([180 - 360 * x, 0])
    .translate([width / 2, height / 2 + (0.5 - y) * size])
    .clipExtent([[0, 0], [width, height]]);
  const path = geoPath(projection);
  return ends => path({ type: "LineString", coordinates: ends.map(([east, north]) => [east, clamp(north, -LATITUDE_MAX, LATITUDE_MAX)]) }) ?? "";
}

/** A country of map_world.js as SVG path data, in a world of `size` px. @type {(polygons: number[][][], size: number) => string} */
export function outline(polygons, size) {
  const positions = (/** @type {number[]} */ steps) => {
    let [east, north] = [0, 0];
    return Array.from({ length: steps.length / 2 }, (_, at) => [(east += steps[2 * at]) / 100, (north += steps[2 * at + 1]) / 100]);
  };
  // Without resampling, a border that follows a parallel stays straight.
  return geoPath(mercator(size).precision(0))({ type: "MultiPolygon", coordinates: polygons.map(rings => rings.map(positions)) }) ?? "";
}

/**
 * Each item joins the nearest cluster whose first item is within `reach`, or begins a cluster. So the first items of any two
 * clusters are at least that far apart in one direction. The time is linear, since only neighbouring cells of a grid are searched.
 * @template {{point: Point}} T
 * @param {T[]} items
 * @param {number} size of the world, in px
 * @param {number[]} reach across and down, in px
 */
export function clustered(items, size, reach) {
  const [across, down] = reach.map(px => px / size);
  const columns = Math.floor(1 / across);
  /** @type {Map<number, T[][]>} */
  const cells = new Map();
  /** @type {T[][]} */
  const clusters = [];
  for (const item of items) {
    const [x, y] = item.point;
    const [column, row] = [Math.floor(x * columns), Math.floor(y / down)];
    const cell = (/** @type {number} */ at) => (row + Math.floor(at / 3) - 1) * columns + ((column + columns + (at % 3) - 1) % columns);
    /** @type {T[] | undefined} */
    let nearest;
    let least = 1;
    for (let at = 0; at < 9; ++at) {
      for (const cluster of cells.get(cell(at)) ?? []) {
        const { point } = cluster[0];
        const distance = Math.max(Math.abs(eastwards(x, point[0])) / across, Math.abs(y - point[1]) / down);
        if (distance < least) [nearest, least] = [cluster, distance];
      }
    }
    if (!nearest) {
      clusters.push((nearest = []));
      cells.set(cell(4), [...(cells.get(cell(4)) ?? []), nearest]);
    }
    nearest.push(item);
  }
  return clusters;
}
