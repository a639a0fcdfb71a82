"""What programs and scripts can rely on, as lines of text: SUBJECT, or SUBJECT: PART.

A part that begins with `requires` must be given by the caller. One that ends with `?` is a field that a response may lack."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path
from typing import Any, Iterator

from cluster import Cluster, clean_environment


class _Api:
    def __init__(self, document: Any) -> None:
        self.document = document

    def resolved(self, part: Any) -> Any:
        while "$ref" in part:
            steps = part["$ref"].split("/")[1:]
            part = self.document
            for step in steps:
                part = part[step]
        return part

    def fields(self, schema: Any, path: str = "") -> Iterator[tuple[str, bool]]:
        """Each with its path, and whether its object always has it."""
        schema = self.resolved(schema)
        for kind in ("allOf", "oneOf", "anyOf"):
            for one in schema.get(kind, ()):
                yield from self.fields(one, path)
        if "items" in schema:
            yield from self.fields(schema["items"], path + "[]")
        for name, field in schema.get("properties", {}).items():
            own = f"{path}.{name}" if path else name
            yield own, name in schema.get("required", ())
            # Batches contain batches.
            if own.count(".") < 3:
                yield from self.fields(field, own)

    def content(self, part: Any) -> Iterator[tuple[str, bool]]:
        for media in self.resolved(part).get("content", {}).values():
            yield from self.fields(media.get("schema", {}))

    def parts(self, operation: Any, shared: list[Any]) -> Iterator[str]:
        for parameter in map(self.resolved, [*shared, *operation.get("parameters", ())]):
            if parameter["in"] != "path":
                yield f"{parameter['in']} {parameter['name']}"
                if parameter.get("required"):
                    yield f"requires {parameter['in']} {parameter['name']}"
        body = self.resolved(operation.get("requestBody", {}))
        if body.get("required"):
            yield "requires body"
        for name, is_required in self.content(body):
            yield f"body {name}"
            if is_required:
                yield f"requires body {name}"
        for status, response in operation["responses"].items():
            if status.startswith(("2", "3")):
                yield status
                yield from (f"{status} header {name}" for name in self.resolved(response).get("headers", {}))
                yield from (f"{status} {name}{'' if is_always else '?'}" for name, is_always in self.content(response))

    def lines(self) -> Iterator[str]:
        for path, methods in self.document["paths"].items():
            for method, operation in methods.items():
                if method != "parameters":
                    subject = f"{method.upper()} {path}"
                    yield subject
                    yield from (f"{subject}: {part}" for part in self.parts(operation, methods.get("parameters", [])))
        yield "problem"
        for name, is_always in self.fields(self.document["components"]["schemas"]["Problem"]):
            yield f"problem: {name}{'' if is_always else '?'}"


def _command(program: Path, verbs: tuple[str, ...] = ()) -> Iterator[str]:
    def described(option: str) -> str:
        return subprocess.run([str(program), *verbs, option], env=clean_environment({}), capture_output=True, text=True, check=True).stdout

    text = described("--help")
    if "--help-all" in text:
        text = described("--help-all")
    subject = " ".join((program.name, *verbs))
    yield subject
    yield from (f"{subject}: variable {name}" for name in re.findall(r"(?:Env:|\[)(PATRONUS_[A-Z_]+)[,)\]]", text))
    section = ""
    for line in text.splitlines():
        if re.fullmatch(r"[A-Z][\w ]*:", line):
            section = line
        entry = re.match(r"  (\S.*?)(?:  |$)", line)
        if not entry:
            continue
        names = entry[1].split()[0].split(",")
        if section == "Subcommands:":
            yield from _command(program, (*verbs, names[0]))
        elif section == "Positionals:" or (section and names[0].startswith("-")):
            for name in set(names) - {"-h", "--help"}:
                yield f"{subject}: {name}"
                if "REQUIRED" in entry[1]:
                    yield f"{subject}: requires {name}"


def _tables(root: Path) -> Iterator[str]:
    """A running node shows some metrics only when they apply, so these come from the tables in the sources."""
    for subject, name, pattern in (("metric", "io/node/metrics/metrics.cpp", r'\(\s*all,\s*"(\w+)"'),
                                   ("metric", "io/services/sdwan/network_metrics.cpp", r'(?:number|total|seen)\("(\w+)",'),
                                   ("redis", "io/services/redis/node_commands.h", r'\{"([a-z]+)", -?\d'),
                                   *(("redis", file, r'\{"([a-z_|]+)",\s+(?:\w+,|\[\])')
                                     for file in sorted((root / "core/state/redis").rglob("*.cpp"))),
                                   ("grpc", "io/services/etcd/rpc/methods.cpp", r'\{"(/[\w./]+)", "/'),
                                   ("patronusctl exit", "io/programs/patronusctl/base/exit_codes.h", r"int (k\w+ = \d+);"),
                                   ("patronusd exit", "io/base/exit_codes.h", r"int (k\w+ = \d+);")):
        if (root / name).exists():
            yield from (f"{subject} {found}" for found in re.findall(pattern, (root / name).read_text()))


def openapi_document(patronusd: Path) -> Any:
    with Cluster(1) as cluster:
        cluster.nodes[0].program = patronusd
        return cluster.start().nodes[0].ask("GET", "/api/v1/openapi.json").json()


def surface(document: Any, patronusd: Path, patronusctl: Path, sources: Path) -> set[str]:
    return {*_Api(document).lines(), *_command(patronusd), *_command(patronusctl), *_tables(sources)}


def _is_demand(line: str) -> bool:
    return ": requires " in line


def breaks(offered: set[str], now: set[str]) -> list[str]:
    """What would break a program that was written against `offered`."""
    def is_demanded_of_old_callers(line: str) -> bool:
        subject, part = line.split(": requires ")
        # A field within a new object concerns only those who send that object.
        outer = re.sub(r"(\[\])?\.\w+$", "", part)
        return subject in offered and (outer == part or f"{subject}: {outer}" in offered)

    gone = [f"is gone: {line}" for line in offered - now if not _is_demand(line) and line.removesuffix("?") not in now]
    demanded = [f"is new: {line}" for line in now - offered if _is_demand(line) and is_demanded_of_old_callers(line)]
    return sorted(gone + demanded)


def upgrade_steps(changelog: str) -> str:
    """What the newest release of the changelog asks users to do."""
    return changelog.split("\n## ")[1].partition("**What you must do**")[2]


def unexplained(found: list[str], steps: str) -> list[str]:
    """The breaks whose name is in no code span of the upgrade steps. A command or route that is gone takes its parts with it."""
    def is_named(name: str) -> bool:
        word = re.compile(rf"(?<![\w./-]){re.escape(name)}(?![\w./-])")
        return any(word.search(span) for span in re.findall(r"`([^`]+)`", steps))

    def is_explained(line: str) -> bool:
        subject, _, part = line.split(": ", 1)[1].partition(": ")
        if part and f"is gone: {subject}" not in found:
            return is_named(part.split()[-1].removesuffix("?"))
        return is_named(subject.partition(" ")[2] or subject)

    return [line for line in found if not is_explained(line)]
