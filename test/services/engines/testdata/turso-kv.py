"""A table in Turso. Each statement commits."""

from pathlib import Path

import turso
import web


class Store:
    def __init__(self, folder: Path) -> None:
        self.db = turso.connect(str(folder / "data.db"), isolation_level=None)
        self.db.execute("PRAGMA synchronous = FULL")
        self.db.execute("CREATE TABLE IF NOT EXISTS kv (k TEXT PRIMARY KEY, v TEXT)")

    def put(self, key: str, value: str) -> None:
        self.db.execute("INSERT OR REPLACE INTO kv VALUES (?, ?)", (key, value)).fetchall()

    def remove(self, key: str) -> None:
        self.db.execute("DELETE FROM kv WHERE k = ?", (key,)).fetchall()

    def get(self, key: str) -> str | None:
        rows = self.db.execute("SELECT v FROM kv WHERE k = ?", (key,)).fetchall()
        return rows[0][0] if rows else None

    def scan(self) -> dict[str, str]:
        return dict(self.db.execute("SELECT k, v FROM kv").fetchall())

    def close(self) -> None:
        self.db.close()


web.serve(Store)
