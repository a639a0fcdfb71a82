"""The real PostgreSQL without Patroni: a server that asks for passwords, and a replica that a test promotes."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import Any, Optional

import psycopg2

from client import Unreachable
from offsite import Program
from patroni import BINARIES
from ports import Ports
from waiting import wait_for

# PostgreSQL refuses to run as root.
AS_POSTGRES = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--pdeathsig=KILL"] if os.getuid() == 0 else []
PASSWORD = "hunter2-of-tests"
ACCESS = "host all postgres 127.0.0.1/32 trust\nhost replication all 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n"


def query(port: int, statement: str, database: str = "postgres") -> list[tuple[Any, ...]]:
    """As the superuser. Several statements are one transaction, and the rows are those of the last."""
    try:
        connection = psycopg2.connect(host="127.0.0.1", port=port, user="postgres", dbname=database, connect_timeout=5,
                                      client_encoding="UTF8")
    except psycopg2.OperationalError as error:
        raise Unreachable(str(error)) from None
    try:
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(statement)
        return cursor.fetchall() if cursor.description is not None else []
    except psycopg2.OperationalError as error:
        raise Unreachable(str(error)) from None
    finally:
        connection.close()


class PostgresServer:
    """With the user `exporter`, who may create schemas and is no superuser."""

    def __init__(self, primary: Optional[PostgresServer] = None) -> None:
        self._ports = Ports()
        self.port = self._ports.take()
        self.directory = Path(tempfile.mkdtemp(prefix="patronus-postgres-"))
        self.data = self.directory / "data"
        if AS_POSTGRES:
            shutil.chown(self.directory, "postgres")
        if primary is None:
            self._run("initdb", "--no-sync", "--encoding=UTF8", "--locale=C", "--username=postgres")
            (self.data / "pg_hba.conf").write_text(ACCESS)
        else:
            self._run("pg_basebackup", "--no-sync", "--checkpoint=fast", "--write-recovery-conf", "--host=127.0.0.1",
                      f"--port={primary.port}", "--username=postgres")
        self.start()
        if primary is None:
            self.sql(f"CREATE ROLE exporter LOGIN PASSWORD '{PASSWORD}'; GRANT CREATE ON DATABASE postgres TO exporter")

    def _run(self, program: str, *arguments: str) -> None:
        done = subprocess.run([*AS_POSTGRES, str(BINARIES / program), f"--pgdata={self.data}", *arguments], cwd=self.directory,
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr

    def start(self) -> None:
        self.program = Program([*AS_POSTGRES, str(BINARIES / "postgres"), "-D", str(self.data), "-F", "-h", "127.0.0.1", "-p",
                                str(self.port), "-k", ""], {}, self.directory / "log", self.directory)
        wait_for("PostgreSQL to answer", lambda: self.sql("SELECT 1"))

    def stop(self) -> None:
        """Without a checkpoint, and without waiting for clients or replicas."""
        if self.program.alive():
            self.program.process.send_signal(signal.SIGQUIT)
        self.program.process.wait()

    def close(self) -> None:
        self.stop()
        self._ports.release()
        shutil.rmtree(self.directory, ignore_errors=True)

    def sql(self, statement: str) -> list[tuple[Any, ...]]:
        return query(self.port, statement)

    def url(self, password: str = PASSWORD, database: str = "postgres") -> str:
        return f"postgres://exporter:{password}@127.0.0.1:{self.port}/{database}"
