"""The service of the recipe coordinator with one bug: broken_coordinator.py HOST PORT BUG"""

import itertools
import os
import sys
import time

import service

BUG = sys.argv[3]
HAS_RESTARTED = os.path.exists("data.db")
connections = itertools.count()


class Store(service.Store):
    def __init__(self):
        super().__init__()
        if BUG == "forgets_all":
            self.db.execute("DELETE FROM changes")
        if BUG == "forgets_tokens":
            self.db.execute("UPDATE locks SET token = 0")

    def poll(self, after):
        if BUG == "silent_retention":
            after = max(after, self.head() - 2)
        messages = super().poll(after)
        changes, mark = messages[:-1], messages[-1:]
        if BUG == "reorders":
            return changes[::-1] + mark
        if BUG == "early_mark":
            return mark + messages
        if BUG == "drops_deletes":
            return [c for c in changes if c["value"]] + mark
        if BUG == "invents":
            return [{**c, "value": "other"} if c["seq"] == 20 else c for c in messages]
        if BUG == "one_behind":
            self.changed.wait(0.02)
            return [*changes[:-1], {"seq": mark[0]["seq"] - 1}]
        return messages

    def acquire(self, name, owner, ttl):
        return super().acquire(name, owner, 3600 if BUG == "never_expires" else ttl)

    def renew(self, name, owner, ttl):
        if BUG == "never_expires":
            ttl = 3600
        if BUG == "denies_renewal" and name.endswith("leader"):
            return False
        return super().renew(name, owner, ttl)

    def expire(self, name, owner, at):
        if BUG == "ignores_release" and at == 0:
            return True
        if BUG == "ignores_owner":
            (owner,) = self.db.execute("SELECT owner FROM locks WHERE name = ?", (name,)).fetchone()
        return super().expire(name, owner, at)


class Handler(service.Handler):
    def follow(self, after):
        if BUG == "silent" and HAS_RESTARTED:
            time.sleep(3600)
        with self.store.changed:
            is_behind = after < self.store.head() - 50
        if BUG == "backlog_hangs" and is_behind:
            time.sleep(3600)
        if BUG == "backlog_ends" and is_behind:
            return []
        if BUG == "malformed":
            self.wfile.write(b"<html>oops</html>\n")
        if BUG == "endless_message":
            self.wfile.write(b'{"key": "' + b"x" * (17 << 20))
        if BUG == "disagrees":  # each connection has its own numbers
            shift = next(connections) % 2
            return ({**m, "seq": 2 * m["seq"] + shift} for m in super().follow(after // 2) if "key" in m)
        return super().follow(max(0, after - 1) if BUG == "repeats" else after)


if BUG == "short_retention":  # which is legal
    service.RETAINED = 10
service.serve(Store(), Handler)
