"""A table in DuckDB. Each statement commits, and checkpoints come earlier than by default."""

from pathlib import Path

import duckdb
import web


class Store:
    def __init__(self, folder: Path) -> None:
        self.db = duckdb.connect(str(folder / "data.db"), config={"checkpoint_threshold": "32KB"})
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
