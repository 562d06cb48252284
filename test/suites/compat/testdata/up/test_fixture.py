"""A user's tests of 0.7.0, for examples/own-tests/redis.yaml with sync=no."""
import os

import pytest
import redis
from chaosctl_up import Chaos


def connect():
    return redis.Redis(os.environ["CHAOS_DB_HOST"], int(os.environ["CHAOS_DB_PORT"]))


def test_nodes(chaos):
    assert isinstance(chaos, Chaos)
    node = chaos.node("db")
    assert f"{node.host}:{node.port}" == chaos.node().address == os.environ["CHAOS_ADDRESS"] == os.environ["CHAOS_DB_NODES"]
    assert len(chaos.nodes("db")) == 1


def test_power_cut(chaos):
    connect().set("order", "paid")
    chaos.fault("power_cut(node=db)").heal()
    chaos.ready()
    assert connect().get("order") is None


def test_lost_response_and_reset(chaos):
    with chaos.fault('drop_acks(node=db, request="SET order")') as fault, pytest.raises(redis.ConnectionError):
        connect().set("order", "sent")
    assert fault.evidence
    assert connect().get("order") == b"sent"
    chaos.reset()
    assert connect().dbsize() == 0


def test_miss(chaos):
    chaos.fault('drop_acks(request="DEL*")', allow_no_effect=True).heal()
    with pytest.raises(chaos.Error) as raised:
        chaos.fault('drop_acks(request="DEL*")').heal()
    assert raised.value.code == "no_effect"
