"""A queue in the client itself, so that the test needs no broker. The argument names its defect."""

import collections
import sys
import threading

import chaos_client

DEFECT = sys.argv[1]
lock = threading.Lock()
queues = collections.defaultdict(collections.deque)


class Client:
    def __init__(self, node):
        self.held = None

    def enqueue(self, queue, message):
        with lock:
            if DEFECT != "drops" or not message.endswith("0"):
                queues[queue].append(message)

    def dequeue(self, queue):
        with lock:
            if not queues[queue]:
                return None
            self.held = queue, queues[queue].popleft()
            return self.held[1] if DEFECT == "no-receipt" else (self.held[1], {"receipt": self.held[1]})

    def ack(self, receipt):
        assert receipt == {"receipt": self.held[1]}
        self.held = None

    def close(self):
        with lock:
            if self.held:
                queues[self.held[0]].appendleft(self.held[1])


chaos_client.serve(Client)
