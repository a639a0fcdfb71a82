// Runs in the page: the cluster seems to have twelve sites around the world. With a larger `number`, the others are branches
// around them, each with a link to Frankfurt. Tests change `window.world` to let something fail.
number => {
  const CITIES = [
    ["Frankfurt", 50.11, 8.68, "europe"], ["Oslo", 59.91, 10.75, "europe"], ["Lisbon", 38.72, -9.14, "europe"], ["Offenbach", 50.1, 8.76, "europe"],
    ["New York", 40.71, -74.01, "americas"], ["San Francisco", 37.77, -122.42, "americas"], ["São Paulo", -23.55, -46.63, "americas"],
    ["Tokyo", 35.68, 139.69, "asia"], ["Singapore", 1.35, 103.82, "asia"], ["Sydney", -33.87, 151.21, "asia"], ["Nairobi", -1.29, 36.82, "africa"],
    ["Field office", null, null, "africa"],
  ];
  const PEERS = { Tokyo: 5, Sydney: 8 };
  const STATES = { Lisbon: "degraded", "São Paulo": "inactive" };
  const last_seen = new Date(Date.now() + 3_600_000).toISOString();
  const sites = Array.from({ length: number }, (_, at) => {
    const [city, latitude, longitude, tag] = CITIES[at < CITIES.length ? at : at % (CITIES.length - 1)];
    const site = { id: `site-${at}`, name: city, status: STATES[city] ?? "active", last_seen, endpoints: [], tags: [tag], latitude, longitude };
    if (at < CITIES.length) return site;
    const [angle, degrees] = [at * 2.4, (12 * at) / number];
    return { ...site, name: `Branch ${at}`, status: "active", latitude: latitude + degrees * Math.sin(angle), longitude: longitude + degrees * Math.cos(angle) };
  });
  const paths = sites.slice(1).map(site => ({
    id: `path-${site.id}`, source_site: site.id, destination_site: sites[PEERS[site.name] ?? 0].id,
    status: { active: "up", degraded: "degraded", inactive: "down" }[site.status],
  }));
  const policies = paths.map(({ id, source_site, destination_site, status }) => ({
    id: `policy-${source_site}`, name: `From ${source_site}`, enabled: true, source_site, destination_site, selected_path: status === "down" ? null : id,
  }));
  window.world = { sites, paths, policies };
  const real = (window.real_fetch ??= window.fetch);
  window.fetch = async (url, options) => {
    const items = window.world[url.pathname.split("/api/v1/")[1]];
    const response = await real(url, options);
    if (!items || url.searchParams.has("status")) return response;
    return Response.json({ items, cursor: null, revision: 1 }, { headers: response.headers });
  };
}
