"""Adapts MkDocs to the manual: GitHub's Markdown, a navigation from the index, and a search that needs no server."""

from __future__ import annotations

import json
import logging
import re
from pathlib import Path
from typing import Any, Iterable
from xml.etree import ElementTree

import cmarkgfm  # type: ignore
import markdown  # type: ignore

INDEX = "README.md"
PAGE_LINK = re.compile(r"\[([^]]+)\]\(([\w/-]+\.md)\)")
log = logging.getLogger("mkdocs.hooks")


def parse_as_github(lines: Iterable[str]) -> ElementTree.ElementTree:
    html = cmarkgfm.github_flavored_markdown_to_html("\n".join(lines))
    # Python-Markdown writes text such as "&lt;" as it is, so an ampersand must still be escaped in the tree.
    return ElementTree.ElementTree(ElementTree.fromstring(f"<div>{html.replace('&amp;', '&amp;amp;')}</div>"))


class GitHubMarkdown(markdown.Extension):  # type: ignore
    """Replaces the parser of Python-Markdown, which has other rules for lists, fenced blocks and tables than a Git host.
    MkDocs still makes the anchors, and rewrites and checks the links."""

    def extendMarkdown(self, md: Any) -> None:
        md.preprocessors = markdown.util.Registry()
        md.parser.parseDocument = parse_as_github
        md.treeprocessors.deregister("inline")
        md.treeprocessors.deregister("prettify")


def github_anchor(heading: str, separator: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", separator)


def navigation(index: str) -> list[dict[str, Any]]:
    """The index's `##` headings are the parts, and its `###` headings their groups. The pages are in the rows of its tables,
    in the first cell that has links."""
    parts: list[dict[str, Any]] = []
    part = group = parts
    listed = set()
    for line in index.splitlines():
        if line.startswith("## "):
            part = group = []
            parts.append({line.removeprefix("## "): part})
        elif line.startswith("### "):
            group = []
            part.append({line.removeprefix("### "): group})
        elif line.startswith("|"):
            for title, page in next(filter(None, map(PAGE_LINK.findall, line.split("|"))), []):
                if page not in listed:
                    listed.add(page)
                    group.append({title.replace("`", ""): page})
    return [one for one in parts if any(one.values())]


def on_config(config: Any) -> None:
    config["nav"] = [{"Overview": INDEX}, *navigation((Path(config["docs_dir"]) / INDEX).read_text(encoding="utf-8"))]
    config["markdown_extensions"].append(GitHubMarkdown())
    config["mdx_configs"]["toc"] = {"slugify": github_anchor}


def on_nav(nav: Any, files: Any, **_: Any) -> None:
    for file in files.documentation_pages():
        if file.page not in nav.pages:
            log.warning("No table in %s lists %s, so the page is missing from the navigation", INDEX, file.src_path)


def on_post_build(config: Any) -> None:
    """A page that is opened as a file may load scripts, but no JSON and no worker. So the search index becomes a script."""
    site = Path(config["site_dir"])
    entries = json.loads((site / "search/search_index.json").read_text(encoding="utf-8"))["docs"]
    # MkDocs has an entry for each page, and the same text again in an entry for each heading.
    pages = {entry["location"]: entry["title"] for entry in entries if "#" not in entry["location"]}
    sections = [{**entry, "page": pages[entry["location"].partition("#")[0]]} for entry in entries if "#" in entry["location"]]
    (site / "search/sections.js").write_text(f"globalThis.sections = {json.dumps(sections, indent=0)};\n")
    # A sitemap needs the address of a server.
    for unused in ("search/search_index.json", "search/main.js", "search/worker.js", "sitemap.xml", "sitemap.xml.gz"):
        (site / unused).unlink(missing_ok=True)
