"""UnQLite with one transaction for each change."""

from pathlib import Path

import unqlite
import web


class Store:
    def __init__(self, folder: Path) -> None:
        self.db = unqlite.UnQLite(str(folder / "data.db"))

    def put(self, key: str, value: str) -> None:
        with self.db.transaction():
            self.db.store(key, value)

    def remove(self, key: str) -> None:
        with self.db.transaction():
            if self.db.exists(key):
                self.db.delete(key)

    def get(self, key: str) -> str | None:
        try:
            return str(self.db.fetch(key), errors="replace")
        except KeyError:
            return None

    def scan(self) -> dict[str, str]:
        return {key: str(value, errors="replace") for key, value in self.db.items()}

    def close(self) -> None:
        self.db.close()


web.serve(Store)
