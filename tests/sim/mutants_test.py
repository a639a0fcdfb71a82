#!/usr/bin/env python3
"""Takes one protection after the other out and asks the simulator to notice: mutants_test.py SIM [EVERY], of which only each
EVERYth is tried, as a sample.

Mutants that concern one part alone, or shapes that the world always heals, are shown by unit tests instead. A mutant that is in
neither place fails this test.
"""

import re
import statistics
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# Within how many seeds the simulator must see each; most fall within the first fifty. Any change of a protocol deals other
# worlds to the seeds, so a bound near a mutant's usual number would fail by chance.
SEEDS = 2000

# The mutant, and what it breaks.
CAUGHT = [
    ("send-before-durable", "scenario 8: messages leave before what they promise is on disk"),
    ("vote-twice", "scenario 8: a vote for whoever asks"),
    ("ignore-stale-voter", "scenario 10: a voter with a stale term can't say yes"),
    ("append-without-check", "log matching: the previous entry is not compared"),
    ("leader-counts-undurable", "scenario 18: the leader counts entries that are not on its disk"),
    ("apply-undurable", "scenario 50: the state runs ahead of the node's own log"),
    ("checkpoint-undurable", "scenario 50: the image runs ahead of the node's own log"),
    ("compact-before-checkpoint", "scenario 21: the log is cut before a durable image holds what it made"),
    ("read-without-round", "scenario 32: a deposed leader serves reads"),
    ("read-before-term-commit", "scenario 32: a new leader serves reads before its first commit"),
    ("no-deduplication", "scenario 36: a write that comes twice is applied twice"),
    ("sequence-from-zero", "scenario 36: numbers of writes collide after a crash"),
    ("ignore-incarnation", "scenario 47: a wiped disk votes and acknowledges"),
    ("trust-old-disk", "scenario 49: a disk that went back in time votes and acknowledges"),
    ("bootstrap-with-majority", "scenario 48: wiped nodes found a second cluster"),
    ("no-refresh-grace", "scenario 38: of two tabs that refresh at once one is logged out"),
    ("no-reuse-detection", "scenario 38: a stolen refresh token goes unnoticed"),
    ("vouch-for-ever", "scenario 39: a node that is cut off accepts what was revoked"),
    ("count-one-majority", "scenario 23: in a joint configuration the incoming decide alone"),
    ("learner-counts", "learners' acknowledgements count towards commit"),
    ("keep-truncated-config", "scenario 25: a truncated configuration stays in force"),
    ("promote-at-once", "an empty learner gets a vote, and the majority waits for it"),
    ("remove-unguarded", "scenario 27: a node is removed whatever becomes of the majority"),
    ("commit-by-one-less", "scenario 18: one voter less than a majority commits"),
    ("elect-by-one-less", "scenario 8: one voter less than a majority elects"),
    ("heed-old-term", "scenario 8: leaders and voters of earlier terms still count"),
    ("truncate-always", "log matching: an append that comes late cuts what came after it"),
    ("read-behind-index", "scenario 32: a read is answered before what it must see is applied"),
    ("read-at-applied", "scenario 32: a leader reads by what it has applied, not by what is committed"),
    ("keep-deleted", "a deletion is answered and not done"),
    ("forget-keyed-answers", "scenario 54: a write that is tried again under its key is done again"),
    ("answer-for-others", "scenario 36: a node takes the result of another one's write for that of its own"),
    ("end-no-session", "scenario 39: a logout is answered and not done"),
    ("forget-window-row", "scenario 36: which writes were applied does not get into the image"),
    ("forget-erased-row", "what was deleted stays in the image"),
    ("forget-keyed-row", "scenario 54: kept answers do not get into the image"),
    ("ignore-expected", "a write that names the revision it expects is done whatever is there"),
    ("no-rotation", "scenario 38: a refresh gives the same refresh token again"),
    ("lease-counts-pause", "scenario 33: the time in which a leader's process stood still counts for leases"),
    ("restore-keeps-others", "scenario 51: keys that a snapshot lacks outlive its restore"),
    ("forget-table-row", "scenario 51: users, sessions, members, restores and tables do not get into the checkpoint"),
    ("keep-staged-rows", "what a restore has staged stays in memory for ever"),
    ("ignore-taken-name", "two sites may have one name"),
    ("no-copy-on-write", "scenario 50: a checkpoint mixes rows of several moments"),
    ("evict-recent-responses", "scenario 54: a response makes way while its client may still try again"),
    ("keep-whole-log", "the log is never cut"),
    ("ready-without-vote", "scenario 55: disks are replaced one after the other, and the cluster is lost"),
    ("survive-silence", "each of two voters goes on alone when it does not hear the other"),
    ("trust-own-clock", "scenario 56: a leader uses its own wall clock whatever the others show"),
    ("keep-wrong-time", "scenario 56: the cluster's time stays wrong once the clocks are right"),
    ("sessions-by-wall", "scenario 56: wrong wall clocks log users out"),
    ("trust-callers", "clones that have elected a leader of their own take over the originals"),
    ("ignore-log-reports", "a node follows a leader that has lost its committed entries, and gives other answers"),
    ("forget-commit", "a restarted node drops committed entries that a rolled-back majority has lost"),
    ("read-by-earlier-round", "scenario 32: a deposed leader serves a read that came after its last round began"),
    ("round-confirms-later", "scenario 32: a deposed leader serves the reads of all its rounds once the first is answered"),
    ("index-for-later-reads", "scenario 32: a node serves reads by a read index that it asked for before they came"),
    ("repeat-last-of-page", "a record of the audit log is on two pages"),
    ("join-twice", "a join token lets in more than one machine"),
    ("secret-for-balancers", "a load balancer's invitation yields the cluster secret"),
    ("leak-uncommitted", "a leader counts committed entries as uncommitted, and refuses all writes in the end"),
    ("skip-pre-vote", "a node that was cut off deposes a healthy leader when it is back"),
    ("key-for-any-path", "a program that uses one key for several writes is told that all are done"),
    ("guesses-apart", "who guesses passwords has as many tries at each node"),
    ("forget-deletion", "who follows keys is not told of a deletion"),
    ("keep-expired", "keys stay after their time"),
    ("checkpoint-before-its-end", "scenario 21: the log is cut by an image of which only a part is there"),
    ("lease-from-log", "scenario 33: after a change of leader sessions live longer than they may"),
    ("lease-from-zero", "after a lost majority, sessions outlive their time by the age of the old cluster"),
    ("stay-with-slow-disk", "all writes stay slow, though other nodes have fast disks"),
    ("keep-sessions-on-reset", "an intruder stays logged in after the password was reset"),
    ("keep-old-address", "nobody can get the address of a user who was deleted"),
    ("token-by-lease", "API tokens never expire"),
    ("restore-expiring", "after a restore old locks are there again, for ever"),
    ("skip-later-batches", "scenario 19: a damaged log counts as torn, and acknowledged writes are cut off"),
    ("key-of-session", "a write that is repeated after a new login is done twice"),
    ("count-full-disks", "one more node may fail than the status says, and all writes stop"),
    ("use-codes-twice", "whoever reads a login code in a log is logged in to the application too"),
    ("keep-keys-of-leases", "keys stay after their lease has ended"),
    ("grant-held-lock", "two clients hold one lock"),
    ("no-fencing", "a client that has lost its lock still writes"),
    ("compare-any-index", "nodes that are at different indexes take each other for wrong"),
    ("append-too-new", "scenario 11: during an upgrade, the old version meets commands that it can't decode"),
    ("forget-lag", "a watch misses the changes that it is woken for"),
    ("skip-first-event", "pages that listen to events miss some"),
    ("ignore-named-node", "an operator drains another node than the one that was named"),
    ("wait-for-lost-nodes", "a request about a node that hangs is never answered"),
    ("set-existing", "SET NX of the Redis protocol replaces what is there, so two clients hold one lock"),
    ("compare-first-of-range", "a transaction changes keys although one of its comparisons doesn't hold"),
    ("read-own-state", "a Redis client reads old values at a node that lags"),
    ("tokens-by-clock", "who has lost a lock still writes, since the next holder's fencing token isn't higher"),
    ("skip-waiter", "who waits first for a lock doesn't get it first"),
    ("last-waiter-first", "who waits longest for a lock may never get it"),
    ("poll-for-locks", "a lock that was released stays unused for seconds, though clients wait for it"),
    ("expire-by-next-write", "nobody gets the lock of a client that died until somebody writes something"),
    ("release-for-others", "a late release takes the lock from its next holder, so two clients work at once"),
    ("forget-renewal", "a lease ends although its client renews it"),
    ("expire-early", "keys are gone before their time"),
    ("forget-expiry-at-start", "after a restart, keys that expire stay in the state"),
    ("lease-counts-outage", "scenario 33: all leases end while the cluster has no leader"),
    ("skip-first-change", "a watch that resumes misses a change"),
    ("resend-on-time", "a node never catches up over a slow link, since the leader sends everything again and again"),
    ("repeat-last-change", "a watch that resumes is told a change twice"),
    ("ignore-private", "everybody with a role reads and writes a private namespace"),
    ("grant-writes-to-readers", "who was granted to read a namespace writes it"),
    ("no-grant-check-at-apply", "who has lost a grant still writes through a node that lags"),
    ("ignore-lease-scope", "one application ends the lease of another"),
    ("ignore-namespace-quota", "one namespace fills the cluster"),
    ("quota-for-each-database", "an application takes its quota once for each of its databases"),
    ("tokens-outlive-creator", "the token of a deleted administrator still creates administrators"),
    ("tokens-exceed-creator", "so does that of one who is demoted or disabled"),
    ("open-program-namespaces", "every viewer reads the keys of a program"),
    ("grants-outlive-group", "a new group inherits the grants of a deleted one"),
    ("removal-opens", "a private namespace opens when it is removed"),
    ("open-applications", "everybody with a role reads and writes an application's keys"),
    ("evict-latest", "a cache loses the keys that it needs longest"),
    ("keep-refused-changes", "a write that is refused for lack of quota takes effect"),
    ("read-present-for-past", "a read at an old revision lacks keys"),
    ("forget-history-row", "a restarted node has another history"),
    ("clear-only-in-steps", "keys are still there after their namespace was cleared"),
    ("audit-each-write", "one user's writes of keys flood the audit log"),
    ("ignore-staleness-bound", "a read with max_staleness gets an older state"),
    ("accept-retired-secret", "who has stolen a retired cluster secret still makes sessions"),
    ("forget-kept-keys", "programs and sites are locked out when the cluster secret is replaced"),
    ("forget-erased-element", "elements that were removed are back after a restart"),
    ("trust-scripts", "a script writes what it has computed from an outdated value"),
    ("ignore-watched", "a transaction overwrites a watched key that another client has changed"),
    ("lose-undelivered", "an element is lost with the node or the client that has popped it"),
    ("pop-out-of-turn", "who waits longest for an element may never get one"),
    ("read-during-long-write", "a client reads half of a large transaction"),
    ("write-during-long-write", "a write comes between the commands of a large transaction"),
    ("checkpoint-during-long-write", "a node that starts again has half of a large transaction"),
    ("watch-during-long-write", "a watch lacks the later changes of a large transaction"),
    ("deliver-twice", "two consumers of a group get the same entry"),
    ("forget-pending-entry", "an entry is lost with the consumer that has got it"),
    ("forget-invalidation", "a client keeps a stale value in its cache"),
    ("track-while-cut-off", "a client trusts its cache for as long as its node is cut off"),
    ("forget-challenges", "the answer of a passkey, or a confirmed code, opens a second session"),
    ("take-used-totp", "the code of an authenticator app opens a second session"),
    ("fail-key-requests", "a node answers every request for keys with 500"),
    ("endless-turn", "a node answers all large reads before it does anything else"),
    ("notify-at-most-once", "a notification that the receiver has refused is never sent again"),
    ("other-id-for-repeat", "the next leader repeats a notification under another id"),
    ("admit-everything", "a quiet application waits for all writes of a greedy one"),
    ("ignore-backlog", "an application outruns the checkpoints until the node is out of memory"),
    ("keep-log-in-memory", "the log for an absent node fills the memory of the others"),
    ("ack-while-overloaded", "a slow follower collects entries until it is out of memory"),
    ("never-read-back", "a node that was away never catches up"),
    ("dispute-without-laggard", "a node whose state differs isn't rebuilt, since the third node was behind for a while"),
    ("await-copied-state", "a leader outvotes another node with a copy of its own state"),
    ("trim-shared-history-early", "watches can't resume although the shared history has room"),
    ("restore-misses-writes", "a restore brings back leases and tokens that ended while it was staged"),
    ("checkpoint-keeps-replaced", "after a restore, a restart finds the keys from before it"),
    ("ignore-broken-links", "the cluster says that a node may fail, although the others could not elect a leader"),
    ("stay-with-slow-links", "all writes wait for the leader's congested link"),
    ("remove-originals-at-once", "a restore fails because the segments that it has listed are merged meanwhile"),
    ("trust-merged-segment", "a damaged merged segment replaces an hour of the archive"),
    ("remove-overlapped", "merging tears a gap where two nodes have uploaded"),
    ("prune-young-bases", "the archive doesn't reach as far back as its retention"),
    ("prune-log-after-base", "the oldest base of the archive has no log"),
    ("replay-whole-segments", "a restore to a time has later changes"),
    ("replay-stops-at-wrong-stamp", "a restore to a time ends where the clocks were ahead"),
    ("trim-in-one-step", "everybody waits while a large stream is trimmed"),
    ("keep-log-for-absent", "the log for a dead node fills the disks of the others"),
    ("hide-archive-gap", "nobody learns that a part of the past can't be restored"),
    ("no-reserve-for-steps", "no entry is applied while writes wait for a long write"),
    ("write-to-deleted-files", "writes are acknowledged, and gone after a restart"),
    ("rebuild-at-once", "when all nodes lose their files, they also give up what they have in memory"),
]

# Mutants that show the power of one procedure, which must catch them itself.
TRIALS = {"keep-log-for-absent": "old entries make room", "hide-archive-gap": "a gap in the archive is notified",
          "no-reserve-for-steps": "waiting writes don't starve a long write", "write-to-deleted-files": "deleted files are noticed",
          "rebuild-at-once": "deleted files are noticed"}


def first_seed(sim: str, mutant: str) -> tuple[int, str] | None:
    trial = ["--trial", TRIALS[mutant]] if mutant in TRIALS else []
    run = subprocess.run([sim, "--mutant", mutant, "--seeds", f"1..{SEEDS}", "--jobs", "2", "--stop-at-first",
                          "--check-every", "0", *trial], capture_output=True, text=True, check=False)
    found = [line for line in run.stderr.splitlines() if line.startswith("seed ")]
    if not found:
        return None
    seed, what = found[0][len("seed "):].split(":", 1)
    return int(seed), what.strip()


def found_in(pattern: str, *files: str) -> set[str]:
    return {name for glob in files for path in ROOT.glob(glob) for name in re.findall(pattern, path.read_text())}


def problems() -> list[str]:
    listed = found_in(r'"(k[A-Z]\w+)",', "sim/hooks/mutants.cpp")
    used = found_in(r"MUTANT\((k\w+)\)", *(f"{top}/**/*.{kind}" for top in ("core", "io", "sim") for kind in ("h", "cpp"))) - {"kName"}
    tested = found_in(r'"(k[A-Z]\w+)"', "tests/**/*_test.cpp") | {"k" + mutant.title().replace("-", "") for mutant, _ in CAUGHT}
    kinds = {"is in no test": listed - tested, "is not in sim/hooks/mutants.cpp": used - listed, "is not in the code": listed - used}
    return [f"{name} {problem}" for problem, names in kinds.items() for name in sorted(names)]


def main() -> int:
    if problems():
        sys.exit("\n".join(problems()))
    sim = sys.argv[1]
    tried = CAUGHT[::int(sys.argv[2]) if len(sys.argv) > 2 else 1]
    missed = 0
    seeds = []
    for mutant, breaks in tried:
        found = first_seed(sim, mutant)
        missed += found is None
        if found:
            seeds.append(found[0])
        verdict = f"seed {found[0]}: {found[1][:90]}" if found else f"NOT CAUGHT within {SEEDS} seeds"
        print(f"{mutant:26} {verdict}\n{'':26} ({breaks})", flush=True)
    print(f"{len(tried) - missed} of {len(tried)} mutants caught"
          + (f"; seeds until then: median {statistics.median_low(seeds)}, worst {max(seeds)}" if seeds else ""))
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
