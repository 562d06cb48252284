"""Prints the responses of the API of "chaosctl up", and the names of its variables. The system is examples/own-tests/redis.yaml."""
import json
import os
import socket
import urllib.error
import urllib.request

seen = {"variables": {name: True for name in os.environ if name.startswith("CHAOS_")}}


def call(name, method, path, body=""):
    try:
        response = urllib.request.urlopen(urllib.request.Request(os.environ["CHAOS_URL"] + path, body.encode(), method=method))
    except urllib.error.HTTPError as error:
        response = error
    seen[name] = {"status": response.status, **json.load(response)}
    return "/" + response.headers.get("Location", "")


call("cluster", "GET", "/cluster")
kill = call("kill", "POST", f"/faults?pid={os.getpid()}", "kill(node=db)")
call("no target", "POST", "/faults", "pause(node=db)")
call("heal", "DELETE", kill)
call("ready", "POST", "/ready")

AIMED = 'drop_acks(request="PING",end=close)'
hit = call("aim", "POST", "/faults", AIMED)
with socket.create_connection((os.environ["CHAOS_HOST"], int(os.environ["CHAOS_PORT"]))) as connection:
    connection.sendall(b"*1\r\n$4\r\nPING\r\n")
    assert connection.recv(100) == b""
call("hit", "DELETE", hit)
call("miss", "DELETE", call("aim", "POST", "/faults", AIMED))
call("allowed miss", "DELETE", call("aim", "POST", "/faults", AIMED) + "?allow_no_effect=true")

call("unknown fault", "POST", "/faults", "flood")
call("unknown id", "DELETE", "/faults/999")
call("reset", "POST", "/reset")
print(json.dumps(seen))
