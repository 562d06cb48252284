"""A persistent client for chaosctl. Replace http.client with the client library of your service.

A method that returns is acknowledged. Raise chaos_client.Refused only if the request certainly had no effect. After any other
exception, its outcome is unknown. Never repeat a change. docs/reference/clients.md also describes swap, leader, ready and txn.
"""

from __future__ import annotations

import http.client
import json
from urllib.parse import quote

import chaos_client  # chaosctl provides it


class Client:
    def __init__(self, node: chaos_client.Node) -> None:
        """Connects one client of the workload to one node."""
        self.connection = http.client.HTTPConnection(node.host, node.port)
        self.connection.connect()

    def put(self, key: str, value: str) -> None:
        if self.request("PUT", f"/keys/{quote(key)}", value) is None:
            raise chaos_client.Refused("status 404")

    def get(self, key: str) -> str | None:
        """Returns None if there is no such key."""
        return self.request("GET", f"/keys/{quote(key)}")

    def list(self, prefix: str) -> dict[str, str]:
        """Is optional. It returns what this node has: at least all keys with the prefix, and their values."""
        return json.loads(self.request("GET", "/keys") or "")

    def delete(self, key: str) -> bool:
        """Is optional. It returns False if there was no such key."""
        return self.request("DELETE", f"/keys/{quote(key)}") is not None

    def close(self) -> None:
        self.connection.close()

    def request(self, method: str, path: str, body: str = "") -> str | None:
        self.connection.request(method, path, body.encode() or None)
        answer = self.connection.getresponse()
        text = answer.read().decode()
        if answer.status == 404:
            return None
        if 400 <= answer.status < 500:
            raise chaos_client.Refused(f"status {answer.status}: {text}")
        if answer.status >= 300:
            raise RuntimeError(f"status {answer.status}: {text}")
        return text


if __name__ == "__main__":
    chaos_client.serve(Client)
