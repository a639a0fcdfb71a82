"""A restore chooses among the real Litestream's copies by their content, whatever the times of the files are."""

from __future__ import annotations

import json
import os
import shutil
import time
from pathlib import Path
from typing import Any

from archived import SECRET
from case import main
from cluster import Cluster
from lost_cluster import LostCluster, at_text
from offsite import restore
from waiting import wait_for


class MovedBackups(LostCluster):
    def add_sites(self, cluster: Cluster, count: int) -> float:
        """Returns a time after them, and before the next."""
        for _ in range(count):
            self.sites.add(name := f"site {len(self.sites)}")
            self.assert_status(cluster.nodes[0].post("/api/v1/sites", {"name": name, "endpoints": []}), 201)
        self.wait_copied(cluster, self.sites)
        at = time.time()
        # Entries are stamped in whole milliseconds, and a restore includes those of its own millisecond.
        wait_for("a later millisecond", lambda: time.time() > at + 0.002)
        return at

    def restored(self, *flags: str) -> Any:
        shutil.rmtree(self.home / "restored", ignore_errors=True)
        done = restore(SECRET, "--from", f"file://{self.copies}", "--data-dir", str(self.home / "restored"), "-o", "json", *flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout) | {"said": done.stderr}

    def test_the_times_of_files_do_not_count(self) -> None:
        self.copies: Path = self.home / "copies"
        self.sites: set[str] = set()
        with Cluster(size=1, settings={"PATRONUS_CHECKPOINT_INTERVAL": "1"}).start() as cluster:
            self.start_beside(cluster, f"file://{self.copies}")
            self.wait_shipped()
            times = {1: self.add_sites(cluster, 1), 3: self.add_sites(cluster, 2)}
            [old] = self.copies.glob("*/*/generations/*")
            # Litestream begins another generation.
            self.beside[0].terminate()
            shutil.rmtree(cluster.nodes[0].database.with_name(".dashboard.db-litestream"))
            self.start_beside(cluster, f"file://{self.copies}")
            new = wait_for("another generation", lambda: next((one for one in old.parent.iterdir() if one != old), None))
            self.wait_shipped()
            times[7] = self.add_sites(cluster, 4)
            self.add_sites(cluster, 8)
            self.lose_everything(cluster)
        # As after cp -r, which happened to take the old generation last.
        for generation, later in ((new, 1000), (old, 2000)):
            for path in generation.rglob("*"):
                os.utime(path, (time.time() + later,) * 2)
        self.assertEqual(self.restored()["sites"], 15)
        for sites, at in times.items():
            self.assertEqual(self.restored("--at", at_text(at))["sites"], sites)

        # What is damaged is named, and all before it is used.
        for path in (new / "snapshots").iterdir():
            path.write_bytes(b"damaged")
        found = self.restored()
        self.assertEqual(found["sites"], 3)
        self.assertIn(f"generation {new.name}", found["said"])
        self.saw(found["said"].splitlines()[0])


if __name__ == "__main__":
    main()
