// Runs in the page: the cluster seems to have 1,000 sites in five regions with two hubs, and a few of them fail. Real ones would
// need 1,000 responders. The function's argument says whether the sites have tags. None has coordinates.
has_tags => {
  const REGIONS = ["europe", "americas", "asia", "africa", "pacific"];
  const SILENT = [137, 412, 877];
  const DEGRADED = [55, 640];
  const now = new Date().toISOString();
  const sites = Array.from({ length: 1000 }, (_, number) => {
    const status = SILENT.includes(number) ? "inactive" : DEGRADED.includes(number) ? "degraded" : "active";
    return {
      id: `site-${number}`, name: number < 2 ? `Hub ${number + 1}` : `Branch ${String(number).padStart(4, "0")}`, status, last_seen: now,
      endpoints: [{ address: `192.0.2.1:${number}`, interface_type: "fiber", cost_per_gb: 0, reachable: status !== "inactive" }],
      ...(has_tags && { tags: [REGIONS[number % 5], `district ${(Math.floor(number / 5) % 8) + 1}`] }),
    };
  });
  const paths = sites.slice(2).map((site, at) => ({
    id: `path-${site.id}`, source_site: sites[at % 5 < 3 ? 0 : 1].id, destination_site: site.id, since: now,
    source_endpoint: sites[at % 5 < 3 ? 0 : 1].endpoints[0].address, destination_endpoint: site.endpoints[0].address,
    status: { active: "up", degraded: "degraded", inactive: "down" }[site.status],
    latency_ms: 10 + (at % 90), jitter_ms: 1, packet_loss_pct: site.status === "inactive" ? 100 : 0, score: 90,
  }));
  const policies = paths.map(({ id, source_site, destination_site, status }, at) => ({
    id: `policy-${destination_site}`, name: `To ${sites[at + 2].name}`, enabled: true, source_site, destination_site, prefer: "score",
    selected_path: status === "down" ? null : id,
  }));
  const real = (window.real_fetch ??= window.fetch);
  window.fetch = async (url, options) => {
    const items = { sites, paths, policies }[url.pathname.split("/api/v1/")[1]];
    const response = await real(url, options);
    if (!items || url.searchParams.has("status")) return response;
    return Response.json({ items, cursor: null, revision: 1 }, { headers: response.headers });
  };
}
