// The manual of this release. marked splits its Markdown into tokens, which become views like those of any other page.
import { h } from "./view.js";
import { app } from "./state.js";
import { Problem } from "./api.js";
import { manual_address } from "./manual_links.js";
// @ts-expect-error embed.cmake writes this module.
import { Lexer } from "./marked.js";
import { empty, pending } from "./ui.js";

/** @typedef {Record<string, any>} Token */

/** @type {Record<string, string>} */
const ENTITIES = { "&amp;": "&", "&lt;": "<", "&gt;": ">", "&quot;": '"', "&#39;": "'" };
/** marked escapes inline text for HTML. @type {(text: string) => string} */
const unescaped = text => text.replace(/&(amp|lt|gt|quot|#39);/g, entity => ENTITIES[entity]);
/** The anchor of a heading, by GitHub's rules. @type {(heading: string) => string} */
const anchor_of = heading => heading.toLowerCase().replace(/[^\w\- ]/g, "").replaceAll(" ", "-");

/** @type {(href: string, page: string) => string} */
function address_of(href, page) {
  if (/^\w+:/.test(href)) return href;
  const { pathname, hash } = new URL(href, `https://manual/${page}.md`);
  return manual_address(pathname.slice(1).replace(/\.md$/, "") + hash);
}

/** @type {(token: Token, page: string) => unknown} */
function view_of(token, page) {
  const inside = (/** @type {Token} */ parent = token) => parent.tokens.map((/** @type {Token} */ child) => view_of(child, page));
  const row = (/** @type {string} */ tag, /** @type {Token[]} */ cells) => h("tr", {}, cells.map(cell => h(tag, {}, inside(cell))));
  switch (token.type) {
    case "heading":
      return h(`h${token.depth}`, { id: `manual-${anchor_of(token.text)}`, tabindex: -1 }, inside());
    case "paragraph":
      return h("p", {}, inside());
    case "blockquote":
    case "strong":
    case "em":
      return h(token.type, {}, inside());
    case "list":
      return h(token.ordered ? "ol" : "ul", { start: token.start || null }, token.items.map((/** @type {Token} */ item) => h("li", {}, inside(item))));
    case "table":
      return h(
        "div",
        { class: "table", tabindex: 0 },
        h("table", {}, h("thead", {}, row("th", token.header)), h("tbody", {}, token.rows.map((/** @type {Token[]} */ cells) => row("td", cells)))),
      );
    case "code":
      return h("pre", { tabindex: 0 }, token.text);
    case "codespan":
      return h("code", {}, unescaped(token.text));
    case "link":
      return h("a", { href: address_of(token.href, page) }, inside());
    // Images are not built into the program.
    case "image":
    case "space":
      return null;
    case "html":
      return token.raw.startsWith("<!--") ? null : token.raw;
    default:
      return token.tokens ? inside() : unescaped(token.text ?? "");
  }
}

/** @type {(page: string) => Promise<{ heading: string, views: unknown[] }>} */
async function load(page) {
  const response = await fetch(new URL(`${encodeURIComponent(page.replaceAll("/", "."))}.md`, import.meta.url)).catch(() => null);
  if (!response?.ok) throw new Problem(response?.status ?? 0, { detail: "the page could not be loaded" });
  /** @type {Token[]} */
  const tokens = Lexer.lex(await response.text());
  return { heading: tokens.find(token => token.type === "heading")?.text, views: tokens.map(token => view_of(token, page)) };
}

let scrolled_for = "";
// Scrolls after a delay, since main.js first moves the focus to the title of a new page.
function scroll_to_heading() {
  if (scrolled_for === location.hash) return;
  scrolled_for = location.hash;
  const heading = document.getElementById(`manual-${app.query.get("at")}`);
  setTimeout(() => {
    heading?.scrollIntoView();
    heading?.focus();
  }, 50);
}
addEventListener("hashchange", () => (scrolled_for = ""));

export const manual = {
  title: () => app.data.manual?.value?.heading ?? "Manual",
  needs: () => [{ name: "manual", path: `manual ${app.id}`, of: app.id, every: app.data.manual?.value ? 3600 : 2, load: () => load(app.id || "README") }],
  view() {
    const contents = h("a", { href: "#/manual" }, "Contents");
    if (app.data.manual?.problem?.status === 404) return empty("Page not found", "The manual has no such page.", contents);
    return [
      app.id && h("p", { key: "up" }, contents),
      pending("manual") ?? h("article", { class: "card manual", key: "text", updated: scroll_to_heading }, app.data.manual.value.views),
    ];
  },
};
