// Drives Chromium for browser.py: node browser.js PLAYWRIGHT. Reads requests as lines of JSON, and answers each with one.
"use strict";
const { chromium } = require(process.argv[2]);
const lines = require("readline").createInterface({ input: process.stdin });

const OPTIONS = ["--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run"];
const TIMEOUT_MS = 120_000; // for a machine that is busy with other tests
const pages = new Map();
let browser;

// What the page reported and a user would not want. That a request failed is no fault, since nodes die in these tests,
// nor that a slow machine used a preloaded file late.
const EXPECTED = /^Failed to load resource|^WebSocket connection to|was preloaded using link/;
function listen(page, faults) {
  page.on("console", message => {
    if (["error", "warning"].includes(message.type()) && !EXPECTED.test(message.text())) faults.push(`${message.type()}: ${message.text()}`);
  });
  page.on("pageerror", error => faults.push(`exception: ${error.stack}`));
}

async function open({ id, url, width, height, dark }) {
  browser ??= await chromium.launch({ executablePath: process.env.CHROMIUM || "/usr/bin/chromium", args: OPTIONS });
  const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width, height }, colorScheme: dark ? "dark" : "light", reducedMotion: "reduce" });
  context.setDefaultTimeout(TIMEOUT_MS);
  const page = await context.newPage();
  const faults = [];
  listen(page, faults);
  pages.set(id, { page, faults });
  await page.goto(url);
}

// The processor time in ms of the page's longest task while a function runs. Not the time that passes, since other tests
// use the processors as well.
async function longest_task(page, script) {
  await browser.startTracing(page, { categories: ["toplevel"] });
  await page.evaluate(`(${script})()`);
  const events = JSON.parse(await browser.stopTracing()).traceEvents;
  const thread_of = event => `${event.pid} ${event.tid}`;
  const main = new Set(events.filter(event => event.name === "thread_name" && event.args.name === "CrRendererMain").map(thread_of));
  const tasks = events.filter(event => event.name === "ThreadControllerImpl::RunTask" && main.has(thread_of(event)));
  return Math.max(...tasks.map(event => event.tdur ?? 0)) / 1000;
}

// Before each of these requests, also after a redirect, tells `url` which node has answered the one before, or the page itself.
async function ask_before(page, faults, patterns, url) {
  // The time that this takes must not count for the page.
  await page.addInitScript("{ const usual = AbortSignal.timeout.bind(AbortSignal); AbortSignal.timeout = ms => usual(10 * ms); }");
  const session = await page.context().newCDPSession(page);
  let node = "";
  session.on("Fetch.requestPaused", async ({ requestId, responseStatusCode, responseErrorReason, responseHeaders = [], resourceType }) => {
    const named = responseHeaders.find(({ name }) => name.toLowerCase() === "x-patronus-node")?.value;
    if (named && (resourceType !== "Document" || responseStatusCode !== 200 || !node)) node = named;
    if (node && !responseStatusCode && !responseErrorReason) await fetch(url + node).catch(error => faults.push(`${node} was not killed: ${error}`));
    await session.send("Fetch.continueRequest", { requestId }).catch(() => {});
  });
  const steps = patterns.flatMap(urlPattern => ["Request", "Response"].map(requestStage => ({ urlPattern, requestStage })));
  await session.send("Fetch.enable", { patterns: [...steps, { resourceType: "Document", requestStage: "Response" }] });
}

async function add_authenticator(page, other) {
  const session = await page.context().newCDPSession(page);
  await session.send("WebAuthn.enable");
  const options = { protocol: "ctap2", transport: "internal", hasResidentKey: true, hasUserVerification: true, isUserVerified: true };
  await session.send("WebAuthn.addVirtualAuthenticator", { options: other ?? options });
}

async function answer({ id, method, args }) {
  if (method === "open") return open(args[0]);
  const { page, faults } = pages.get(id);
  if (method === "faults") return faults.splice(0);
  if (method === "longest_task") return longest_task(page, ...args);
  if (method === "hold_requests_except") return page.route(url => !new RegExp(args[0]).test(url.pathname), () => {});
  if (method === "ask_before") return ask_before(page, faults, ...args);
  if (method === "add_authenticator") return add_authenticator(page, ...args);
  if (method === "press") return page.keyboard.press(...args);
  if (method === "close") return page.context().close();
  return page[method](...args);
}

lines.on("line", async line => {
  let result;
  try {
    const value = await answer(JSON.parse(line));
    result = { value: ["string", "number", "boolean"].includes(typeof value) || Array.isArray(value) || (value && Object.getPrototypeOf(value) === Object.prototype) ? value : null };
  } catch (error) {
    result = { error: String(error.message ?? error) };
  }
  process.stdout.write(`${JSON.stringify(result)}\n`);
});
lines.on("close", async () => { await browser?.close(); process.exit(0); });
