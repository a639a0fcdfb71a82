// Loads the dashboard after the document has been painted. Earlier, the scripts would compete with the style sheet for the
// connection, and with the first paint for the processor.
const AGAIN_MS = 2000;

// No frames are drawn in a hidden tab.
const painted = () => new Promise(done => (document.hidden ? done() : requestAnimationFrame(() => setTimeout(done))));

// The login for another application arrives as ?return=…, and the #fragment is that of the application's page.
const way_back = location.search.match(/^\?return=(.*)/);
if (way_back) history.replaceState(null, "", `/#/return/${way_back[1]}${encodeURIComponent(location.hash)}`);

async function start() {
  await painted();
  // The modules of the first page arrive all at once, not one after the other as they import each other.
  for (const link of document.querySelectorAll("link[rel=later]")) link.rel = "modulepreload";
  await import("./main.js");
}

// If a file doesn't arrive, since its node has just died for example, the page tries again.
start().catch(error => {
  console.log(error);
  setTimeout(() => location.reload(), AGAIN_MS);
});
