"""The fixture `chaos`. `chaosctl up` names this module in PYTEST_PLUGINS."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from chaosctl_up import Chaos

__tracebackhide__ = True


@pytest.fixture
def chaos() -> Iterator[Chaos]:
    """The cluster of `chaosctl up`. The end of the test heals its faults, and waits until the nodes are ready."""
    client = Chaos()
    yield client
    client.close()
