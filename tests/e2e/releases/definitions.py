"""The numbers and names in the sources on which formats and the results of apply() depend."""

from __future__ import annotations

import re
from pathlib import Path

# Where those are used. Whatever they use is pinned, also if it is defined elsewhere.
USERS = ("core/state/**/*", "core/wal/format.*", "core/node/message.h", "core/node/member_reports.h", "core/node/belonging/epoch_store.h",
         "core/raft/message.*", "core/raft/entry.h", "core/raft/configuration.h", "core/raft/leader_record.h",
         "core/raft/log_space.h", "core/raft/transfer_failure.h", "core/snapshot/snapshot.h", "core/base/network.*")
# These only define.
LIMITS = ("core/base/limits.h", "core/state/*/limits.h")
# These only concern reads, or a node's own work.
FREE = {"kChunkRows", "kListBytesMax", "kListSkippedMax", "kLockWaitersShown", "kLookedKeyWork", "kChangedKeyWork",
        "kNewest", "kNext", "kDivergenceKept", "kOthers", "kRecentNamespacesMax", "kGrowthStep", "kFetchedAhead",
        "kMessageKinds", "kDigits", "kLeafBytes", "kChildrenMax", "kRedisCursorsMax", "kRedisCursorSearchMax",
        "kRedisCursorLooksMax", "kRequestWork", "kChangedElementWork",
        "kKeptChangesMs", "kKeptEarlierChanges", "kKeptValuesShare", "kBytesMax", "kKeptChangeBytes",
        "kKeptChangesFreedAtOnce", "kUnusedKeyBytes", "kCarriedKeyBytes", "kTriedChangeBytes", "kMemoryOverheadBytes",
        "kRowKeyOverheadBytes", "kCountedNamespacesMax",
        "kRowNumbersBytesMax", "kUsualNumbersBytes", "kHeightMax", "kStep", "kStepsWithoutIndex", "kDeletedTokensKept"}
# Releases pinned these, although they only said which nodes may get a message.
FREE |= {"kLogReports", "kScriptTimes", "kLinkProbes"}
NEVER_ENCODED = {"EditOutcome"}

COMMENT = re.compile(r"//.*")
CONSTANT = re.compile(r"constexpr (?:size_t|u?int\d+_t|Duration|Version|char|std::string_view) (k\w+)\s*=\s*([^;]+);")
ENUM = re.compile(r"enum class (\w+) : uint8_t \{([^}]*)\}")
LISTED = re.compile(r"listed_namespace\((.*)\)")  # only checks that the name has a row in the table of system data
NAME = re.compile(r"\bk[A-Z]\w*")


def _sources(root: Path, patterns: tuple[str, ...]) -> list[str]:
    paths = {path for pattern in patterns for path in root.glob(pattern) if path.suffix in (".h", ".cpp")}
    return [COMMENT.sub("", path.read_text()) for path in sorted(paths) if (path.name == "limits.h") == (patterns == LIMITS)]


def definitions(root: Path) -> list[str]:
    """One line each, in order."""
    users = _sources(root, USERS)
    defined: dict[str, set[str]] = {}
    for text in users + _sources(root, LIMITS) + _sources(root, ("core/base/protocol.h",)):
        for name, value in CONSTANT.findall(text):
            defined.setdefault(name, set()).add(LISTED.sub(r"\1", " ".join(value.split())))
    wanted = {name for text in users for name in NAME.findall(text)} - FREE - {"kTag"}
    lines: set[str] = set()
    while wanted:
        name = wanted.pop()
        for value in defined.pop(name, ()):
            lines.add(f"{name} = {value}")
            wanted |= set(NAME.findall(value)) - FREE
    for text in users:
        for enum, body in ENUM.findall(text):
            if enum not in NEVER_ENCODED:
                lines |= {f"{enum}::{name} = {value}" for name, value in re.findall(r"(k\w+) = (\d+)", body)}
    return sorted(lines)
