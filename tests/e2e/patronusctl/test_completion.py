"""Completion of patronusctl: what it offers, as bash, zsh and fish ask for it."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from case import Case, main
from certificates import patronusctl, run_ctl
from programs import require_program

# A line of help on a verb or option begins with its name, two columns in.
OPTION = re.compile(r"^  (?:-\w,)?(--[a-z-]+)", re.MULTILINE)
VERB = re.compile(r"^  ([a-z][a-z-]*)(?:  |$)", re.MULTILINE)

BASH = r"""
source <(patronusctl completion bash)
COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
_patronusctl patronusctl
printf '%s\n' "${COMPREPLY[@]}"
"""
# compadd works in completion alone; what it is given is what is looked at.
ZSH = r"""
compdef() { : }
source <(patronusctl completion zsh)
compadd() { shift 4; print -l -- "$@" }
_files() { : }
words=("$@") CURRENT=$#
_patronusctl
"""


def offered(*typed: str) -> set[str]:
    lines = run_ctl("__complete", *typed).stdout.splitlines()
    return {line.split("\t")[0] for line in lines}


def sections(path: list[str]) -> tuple[set[str], set[str]]:
    """Options and verbs in the help of a verb."""
    text = run_ctl(*path, "--help" if path else "--help-all").stdout
    head, _, verbs = text.partition("\nSubcommands:\n")
    # An example in a description is indented too.
    return set(OPTION.findall(head)), set(VERB.findall(verbs)) - {"patronusctl"}


class Completion(Case):
    def test_everything(self) -> None:
        """Each verb and each option that the help of any verb names."""
        pending: list[list[str]] = [[]]
        options = verbs = 0
        while pending:
            path = pending.pop()
            known_options, known_verbs = sections(path)
            self.assertLessEqual(known_options, offered(*path, "--"), path)
            self.assertEqual(known_verbs, offered(*path, ""), path)
            pending += [[*path, verb] for verb in known_verbs]
            options += len(known_options)
            verbs += len(known_verbs)
        self.assertGreater(verbs, 50)
        self.saw(f"{verbs} verbs, {options} options")

    def test_words(self) -> None:
        self.assertEqual(offered("node", "dr"), {"drain"})
        self.assertIn("--endpoint", offered("node", "add", "--e"), "options of the program are valid behind a verb")
        self.assertEqual(offered("--ca", ""), set(), "a file")
        self.assertEqual(offered("--ca", "=", ""), set(), "a file, as bash splits it")
        self.assertIn("drain", offered("--ca", "node", "node", ""), "a value is no verb")
        self.assertEqual(offered("node", "drain", ""), set(), "a node's name")
        self.saw("node dr: drain")

    def test_shells(self) -> None:
        with TemporaryDirectory() as directory:
            (Path(directory) / "patronusctl").symlink_to(patronusctl())
            environment = {**os.environ, "PATH": f"{directory}:{os.environ['PATH']}", "HOME": directory}

            def ask(*command: str) -> set[str]:
                done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
                self.assertEqual((done.returncode, done.stderr), (0, ""), command)
                return {line.split("\t")[0] for line in done.stdout.splitlines() if line}

            expected = {"drain"}
            self.assertEqual(ask("bash", "-c", BASH, "bash", "patronusctl", "node", "dr"), expected)
            self.assertEqual(ask("bash", "-c", BASH, "bash", "patronusctl", "node", "add", "x", "--dry"), {"--dry-run"})
            shells = ["bash"]
            with self.subTest(shell="zsh"):
                require_program("zsh")
                shells.append("zsh")
                self.assertEqual(ask("zsh", "-f", "-c", ZSH, "zsh", "patronusctl", "node", "dr"), expected)
                self.assertEqual(ask("zsh", "-f", "-c", ZSH, "zsh", "patronusctl", "node", ""), offered("node", ""))
            with self.subTest(shell="fish"):
                require_program("fish")
                shells.append("fish")
                fish = "patronusctl completion fish | source; complete -C "
                self.assertEqual(ask("fish", "-N", "-c", fish + "'patronusctl node dr'"), expected)
                self.assertEqual(ask("fish", "-N", "-c", fish + "'patronusctl node '"), offered("node", ""))
            self.saw(", ".join(shells))


if __name__ == "__main__":
    main()
