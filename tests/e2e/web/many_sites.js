// Runs in the page before its own scripts: the cluster seems to have 10,000 sites. Creating them would take minutes.
(() => {
  const NUMBER = 10_000;
  const site = number => ({
    id: `many-${number}`, name: `Branch ${String(number).padStart(5, "0")}`, status: ["active", "degraded", "inactive"][number % 3],
    endpoints: [{ address: `192.0.2.1:${number}`, interface_type: "lte", cost_per_gb: 1, reachable: number % 3 < 2 }],
    last_seen: "2026-03-01T00:00:00.000Z", created_at: "2026-03-01T00:00:00.000Z", mod_revision: 1,
  });
  const real = window.fetch;
  window.fetch = async (url, options) => {
    const { pathname, searchParams } = new URL(url, document.baseURI);
    const response = await real(url, options);
    if (!pathname.endsWith("/api/v1/sites")) return response;
    const from = Number(searchParams.get("cursor") ?? 0);
    const end = Math.min(NUMBER, from + Number(searchParams.get("limit")));
    const items = Array.from({ length: end - from }, (_, at) => site(from + at));
    // The real sites are among them, or the page would add each one whose state changes.
    const own = from === 0 && response.ok ? (await response.json()).items : [];
    items.splice(items.length - own.length, own.length, ...own);
    return Response.json({ items, cursor: end < NUMBER ? String(end) : null, revision: 1 }, { headers: response.headers });
  };
})();
