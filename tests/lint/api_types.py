"""Generates the global TypeScript namespace `Api` from the recorded OpenAPI document, for the dashboard's JSDoc."""

from __future__ import annotations

import json
import subprocess
import tempfile
from pathlib import Path
from typing import Any

PROJECT = Path(__file__).resolve().parents[2]
DOCUMENT = PROJECT / "tests/fixtures/openapi.json"
# The generator needs the compiler API of TypeScript 6, which TypeScript 7 lacks, so it can't share the packages of tsc.
PACKAGES = PROJECT / "tests/npm/openapi"
INSTALLED = PROJECT / "build-tools/npm/openapi"


def with_nullable_enum(schema: dict[str, Any]) -> dict[str, Any]:
    """The generator drops null from an enum unless the schema's type allows null too."""
    return {"type": ["string", "null"], **schema} if None in schema.get("enum", ()) else schema


def generate_api_types(directory: Path) -> Path:
    """Returns the declaration file. It is rewritten only if the document, the generator or this module has changed."""
    output = directory / "api.d.ts"
    sources = (DOCUMENT, PACKAGES / "package-lock.json", Path(__file__))
    if output.exists() and all(source.stat().st_mtime < output.stat().st_mtime for source in sources):
        return output
    subprocess.run([PROJECT / "deploy/deps/npm.sh", PACKAGES, INSTALLED], check=True)
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        (scratch / "openapi.json").write_text(json.dumps(json.loads(DOCUMENT.read_text(), object_hook=with_nullable_enum)))
        subprocess.run([INSTALLED / "node_modules/.bin/openapi-ts", "--input", scratch / "openapi.json", "--output", scratch / "types",
                        "--plugins", "@hey-api/typescript", "--no-log-file"], cwd=scratch, check=True)
        output.write_text((scratch / "types/types.gen.ts").read_text() + "\nexport as namespace Api;\n")
    return output
