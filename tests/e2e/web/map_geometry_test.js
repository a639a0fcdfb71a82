// Runs in Chromium, with the dashboard's map_geometry.js. Returns what is wrong.
({ WORLD_PX_MAX, clustered, confined, fitted, great_circles, moved, pixel_of, point_of }) => {
  const faults = [];
  const check = (what, is, wanted = true) => { if (is !== wanted) faults.push(`${what}: ${is} instead of ${wanted}`); };
  const frame = { width: 900, height: 600 };
  const [OSLO, FRANKFURT, FIJI, SAMOA, TOKYO, SEATTLE] = [[10.75, 59.91], [8.68, 50.11], [178.4, -18.1], [-171.8, -13.8], [139.7, 35.7], [-122.3, 47.6]];
  const view_of = (...positions) => fitted(positions.map(point_of), frame, WORLD_PX_MAX);
  const pixel = (position, camera) => pixel_of(point_of(position), camera, frame).map(Math.round);
  const is_inside = ([x, y]) => x >= 0 && x <= frame.width && y >= 0 && y <= frame.height;

  const europe = view_of(OSLO, FRANKFURT);
  check("Oslo is at the top and Frankfurt at the bottom", String([OSLO, FRANKFURT].map(one => pixel(one, europe)[1])), "44,556");
  const pacific = view_of(FIJI, SAMOA);
  check("Samoa is east of Fiji", String([FIJI, SAMOA].map(one => pixel(one, pacific)[0])), "44,856");
  for (let east = -180; east <= 180; ++east) check(`one site at ${east} has the closest view`, view_of([east, 0]).size, WORLD_PX_MAX);
  for (const pole of [[0, 90], [180, -90]]) check(`${pole} is in sight`, is_inside(pixel(pole, view_of(pole))));

  check("the world fills the frame", confined({ x: 0.5, y: 0.5, size: 1 }, frame).size, frame.width);
  const under_pointer = pixel_of(point_of(OSLO), europe, frame).map((px, axis) => px - [450, 300][axis]);
  check("a zoom keeps what is under the pointer", String(pixel(OSLO, moved(europe, frame, 2, under_pointer, under_pointer))), String(pixel(OSLO, europe)));

  const lines = camera => great_circles(camera, frame)([TOKYO, SEATTLE]).split("M").slice(1).map(line => line.split("L").map(one => one.split(",").map(Number)));
  const atlantic = lines({ x: 0.5, y: 0.5, size: 900 });
  check("a link leaves at one edge and returns at the other", String([atlantic[0].at(-1)[0], atlantic[1][0][0]].map(Math.round)), "900,0");
  const ocean = view_of(TOKYO, SEATTLE);
  check("across the date line it is one line", lines(ocean).length, 1);
  check("which begins at its site", String(lines(ocean)[0][0].map(Math.round)), String(pixel(TOKYO, ocean)));
  check("and bends to the north", lines(ocean)[0].some(([, y]) => y < pixel(SEATTLE, ocean)[1] - 50));

  const items = positions => positions.map(position => ({ point: point_of(position) }));
  check("a cluster spans the date line", clustered(items([FIJI, SAMOA, [180, -16], [-180, -16]]), 900, [40, 30]).length, 1);
  const many = items(Array.from({ length: 3000 }, (_, at) => [((at * 137.5) % 360) - 180, ((at * 7.3) % 160) - 80]));
  for (const size of [360, 2000]) {
    const clusters = clustered(many, size, [40, 30]);
    const is_near = ({ point: one }, { point: other }) =>
      Math.min(Math.abs(one[0] - other[0]), 1 - Math.abs(one[0] - other[0])) * size < 39.99 && Math.abs(one[1] - other[1]) * size < 29.99;
    check("each site is in one cluster", String([clusters.flat().length, new Set(clusters.flat()).size]), "3000,3000");
    check("no two clusters overlap", clusters.some(([one], at) => clusters.slice(0, at).some(([other]) => is_near(one, other))), false);
  }
  return faults;
}
