// Runs in the page: scrolls through the list of sites, at least until it has been loaded again.
async () => {
  const module = name => import(document.querySelector("script").src.replace("start.js", name));
  const [{ fetch_one }, { all_sites }, { reload }] = await Promise.all(["poll.js", "network.js", "lists.js"].map(module));
  reload("sites");
  let is_loaded = false;
  fetch_one({ ...all_sites, every: 0 }).then(() => { is_loaded = true; });
  const steps = 40;
  for (let step = 0; step < steps || !is_loaded; ++step) {
    scrollTo(0, ((step % steps) / steps) * document.documentElement.scrollHeight);
    await new Promise(requestAnimationFrame);
    window.most_rows = Math.max(window.most_rows ?? 0, document.querySelectorAll("tbody tr").length);
  }
}
