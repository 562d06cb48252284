from typing import Any

import chaos_client
import redis

class Client:
    def __init__(self, node: chaos_client.Node) -> None:
        self.node = node
        self.links: dict[str, redis.Redis] = {}
    def link(self, host: str) -> redis.Redis:
        if host not in self.links:
            self.links[host] = redis.Redis(host, self.node.port, socket_timeout=2, decode_responses=True)
        return self.links[host]
    def send(self, *command: str) -> Any:
        link = self.link(self.node.host)
        for _ in range(3):
            try:
                result = link.execute_command(*command)
            except redis.ResponseError as error:
                if not str(error).startswith("MOVED"):
                    raise
                link = self.link(str(error).split()[2].rpartition(":")[0])
                continue
            if command[0] != "GET" and link.info("replication")["connected_slaves"] and not link.wait(1, 1000):
                raise TimeoutError("the replica did not confirm the change")
            return result
        raise chaos_client.Refused("too many redirections")
    def put(self, key: str, value: str) -> None: self.send("SET", key, value)
    def get(self, key: str) -> str | None: return self.send("GET", key)
    def delete(self, key: str) -> None: self.send("DEL", key)
    def list(self, prefix: str) -> dict[str, str]:
        with redis.Redis(self.node.host, self.node.port, socket_timeout=2) as own:
            own.execute_command("READONLY")  # or a replica redirects to its primary
            keys, reads = own.keys(prefix + "*"), own.pipeline(transaction=False)
            for key in keys:
                reads.get(key)
            return dict(zip(keys, reads.execute()))
    def ready(self) -> bool:
        own = self.link(self.node.host)
        copy = own.info("replication")  # a replica can only take over once it has received something
        has_copy = copy["role"] == "master" or copy["master_link_status"] == "up" and copy["master_repl_offset"] > 0
        return has_copy and own.cluster("info")["cluster_state"] == "ok"

if __name__ == "__main__":
    chaos_client.serve(Client)
