"""Tests for suite.yaml. The first ones run in any lab, and in their order."""

import os
import socket
import subprocess
import sys

import psycopg
import pytest
import redis

INCREMENT = "import os, redis; redis.Redis(os.environ['CHAOS_CACHE_HOST'], int(os.environ['CHAOS_CACHE_PORT'])).incr('n')"
LOSE = 'drop_acks(node=cache, request="INCRBY n", count=1)'


def test_fault_without_any_caller_is_an_error(chaos):
    chaos.fault("power_cut(node=cache)").heal()
    with pytest.raises(chaos.Error, match="no caller has ever reached"):
        chaos.close()


def test_failed_attempt_reaches_the_cluster(chaos):
    cache = chaos.node("cache")
    with chaos.fault("kill(node=cache)"), pytest.raises(redis.ConnectionError):
        redis.Redis(cache.host, cache.port).ping()


def test_dead_node_refuses(chaos):
    for role in ("cache", "db"):
        node = chaos.node(role)
        with chaos.fault(f"kill(node={role})"), pytest.raises(ConnectionRefusedError):
            socket.create_connection((node.host, node.port))
        socket.create_connection((node.host, node.port)).close()


def test_described_variable(chaos):
    with chaos.fault('reset_connections(node=db, request="SELECT*")'), pytest.raises(psycopg.OperationalError):
        psycopg.connect(os.environ["DATABASE_URL"]).execute("SELECT 1")


def test_child_may_take_a_fault(chaos):
    with chaos.fault(LOSE):
        assert subprocess.run([sys.executable, "-c", INCREMENT], check=False).returncode == 1


def test_one_route_heals_all(chaos):
    chaos.call("POST", "/faults", "kill(node=cache)")
    assert chaos.call("DELETE", "/faults")["effective"]
    subprocess.run([sys.executable, "-c", INCREMENT], check=True)


def beside_other_test(action, fault=LOSE, shared=False):
    """Return the output of a second test process, which holds a fault during the action of this one."""
    code = f"import chaosctl_up; f = chaosctl_up.Chaos().fault({fault!r}, shared={shared}); print(flush=True); input(); f.heal()"
    # The shell ends at once, so this process is no ancestor of the other one.
    script = ["sh", "-c", 'exec 3<&0; "$0" -c "$1" <&3 &', sys.executable, code]
    with subprocess.Popen(script, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as other:
        other.wait()
        other.stdout.readline()
        action()
        return other.communicate("\n")[0]


def lose_increment(host, port):
    with pytest.raises(redis.ConnectionError):
        redis.Redis(host, port).incr("n")


def test_taken_fault_is_an_error(chaos):
    cache = chaos.node("cache")
    assert f"another test, process {os.getpid()} " in beside_other_test(lambda: lose_increment(cache.host, cache.port))
    assert beside_other_test(lambda: lose_increment(cache.host, cache.port), shared=True) == ""


def test_fault_that_another_test_ends_is_an_error(chaos):
    assert "has ended it" in beside_other_test(lambda: chaos.call("DELETE", "/faults"), "pause(node=cache)")
    assert "has ended it" in beside_other_test(chaos.reset, "pause(node=cache)")


@pytest.mark.parametrize("host", ["localhost", "127.0.0.1", "cache"])
def test_sandbox_has_usual_addresses(chaos, host):
    with chaos.fault('drop_acks(node=cache, request="SET key")'), pytest.raises(redis.ConnectionError):
        redis.Redis(host).set("key", host)
    assert redis.Redis(host).get("key") == host.encode()
    with chaos.fault("kill(node=cache)"), pytest.raises(ConnectionRefusedError):
        socket.create_connection((host, 6379))
    with chaos.fault("partition(nodes=cache)"), pytest.raises(redis.TimeoutError):
        redis.Redis(host, socket_timeout=0.2).ping()
    assert "has taken it" in beside_other_test(lambda: lose_increment(host, 6379))


@pytest.mark.parametrize("address", ["127.0.0.1", ""])
def test_sandbox_leaves_its_port_to_a_mock(chaos, address):
    with socket.create_server((address, 6379)) as mock, socket.create_connection(("localhost", 6379)) as client:
        client.sendall(b"hello")
        with mock.accept()[0] as accepted:
            assert accepted.recv(10) == b"hello"
    assert redis.Redis("localhost").ping()
