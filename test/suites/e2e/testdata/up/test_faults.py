"""Each test takes its truth from what a client of examples/own-tests/redis.yaml sees."""

import os
import socket
import subprocess
import sys
import time

import pytest
import redis


@pytest.fixture
def db():
    client = redis.Redis(os.environ["CHAOS_HOST"], int(os.environ["CHAOS_PORT"]), socket_timeout=60)
    client.set("key", "old")
    return client


def test_earlier_requests_are_no_effect(chaos, db):
    """It comes first, because the connections that other tests abandon may still send packets."""
    for _ in range(3):
        for _ in range(30):
            db.ping()
        with pytest.raises(chaos.Error, match="had no effect"), chaos.fault("partition"):
            time.sleep(0.05)


@pytest.mark.parametrize("fault", ["pause", "partition", "partition(nodes=command)", "drop_acks(port=6379)"])
def test_silence_hits_an_open_connection(chaos, fault):
    with socket.create_connection((chaos.node().host, chaos.node().port)) as connection:
        connection.sendall(b"PING\r\n")
        assert connection.recv(100) == b"+PONG\r\n"
        connection.settimeout(0.2)
        with chaos.fault(fault, allow_no_effect=True), pytest.raises(TimeoutError):
            connection.sendall(b"PING\r\n")
            connection.recv(100)


@pytest.mark.parametrize("fault", ["drop_acks(port=1)", 'drop_acks(port=1,request="*")', 'drop_acks(request="DEL*")'])
def test_misaimed_fault_fails(chaos, db, fault):
    with pytest.raises(chaos.Error, match="had no effect"), chaos.fault(fault):
        assert db.ping()


def test_exception_does_not_hide_a_miss(chaos):
    with pytest.raises(KeyError), chaos.fault('drop_acks(request="DEL*")'):
        raise KeyError
    with pytest.raises(chaos.Error, match="had no effect"):
        chaos.close()


@pytest.mark.parametrize(
    ("fault", "stored"),
    [
        ('drop_acks(request="SET*")', b"new"),
        ('reset_connections(request="SET*")', b"old"),
        ("kill_primary_mid_write", b"new"),
        ("crash_at(call=sync,hold=0s,end=power_cut)", b"old"),
        ("disk_error(call=write)", b"old"),
    ],
)
def test_failed_write(chaos, db, fault, stored):
    with chaos.fault(fault), pytest.raises(redis.ConnectionError):
        db.set("key", "new")
    assert db.get("key") == stored


def test_revert_loses_the_block(chaos, db):
    with chaos.fault("revert_disk"):
        db.set("key", "new")
    assert db.get("key") == b"old"


def test_latency(chaos, db):
    with chaos.fault("latency(delay=50ms)"):
        began = time.monotonic()
        db.ping()
        assert time.monotonic() - began >= 0.1


def test_names(chaos):
    with chaos.fault("dns_error(nodes=command)"), pytest.raises(socket.gaierror):
        socket.gethostbyname("node0")
    assert socket.gethostbyname("node0") == chaos.node().host


def test_fault_ends_with_its_process(db):
    code = "import chaosctl_up, os; chaosctl_up.Chaos().fault('pause'); os.kill(os.getpid(), 9)"
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == -9
    assert db.ping()


def test_wait_counts_from_the_heal(chaos, db):
    with chaos.fault("crash_at(call=sync,hold=0s,wait=10ms)"), pytest.raises(redis.ConnectionError):
        time.sleep(0.2)
        db.set("key", "new")


def test_earlier_disk_error_excuses_no_crash(chaos, db):
    with chaos.fault("disk_error(call=rename)"), pytest.raises(redis.ResponseError):
        db.save()
    chaos.ready()
    db.shutdown()
    with pytest.raises(chaos.Error, match="ended by itself"):
        chaos.ready()
    assert db.get("key") == b"old"
