"""A store in the client's memory, with keys that make it misbehave."""

import os
import subprocess
import sys
import time

import chaos_client

print("a driver greets")
data = {}
opened = []


class Client:
    def __init__(self, node):
        if node.port == 1:
            raise ConnectionRefusedError("nobody listens")
        opened.append(node)
        self.node, self.serial = node, len(opened)

    def put(self, key, value):
        print("put", key)
        errors = {"refuse": chaos_client.Refused, "follow": chaos_client.NotLeader, "listed": PermissionError, "reset": OSError}
        if key in errors:
            raise errors[key]("two\nlines")
        if key == "die":
            sys.exit("out of luck")
        if key == "hang":
            time.sleep(1000)
        data[self.node.number, key] = value.encode()

    def get(self, key):
        if key == "child":
            subprocess.run(["cat"], check=True)  # it must not get the requests
            return str(subprocess.Popen(["sleep", "1000"]).pid)
        special = {"pid": str(os.getpid()), "number": 7, "who": f"{self.node.session} {self.node.address} {self.serial}"}
        return special.get(key, data.get((self.node.number, key)))

    def list(self, prefix):
        if prefix != "forget":
            return {key.encode(): value for (node, key), value in data.items() if node == self.node.number}

    def delete(self, key):
        return data.pop((self.node.number, key), None) is not None

    def swap(self, key, expected, value):
        if key == "forget":
            return None
        if self.get(key) != expected.encode():
            return False
        self.put(key, value)
        return True

    def txn(self, steps):
        reads = []
        for key, number in steps:
            if number is None:
                reads.append(data.get(key, []))
            else:
                data[key] = data.get(key, []) + [number]
        return reads


chaos_client.serve(Client, refused=(PermissionError,))
