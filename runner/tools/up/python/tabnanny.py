"""Loads the fixture under `chaosctl up`, which names this module in PYTEST_PLUGINS.

If a script replaces PYTHONPATH, pytest finds the module of the standard library with this name, and runs the tests without the fixture.
"""

import pathlib
import sysconfig

pytest_plugins = ["chaosctl_pytest"]

# Other programs get the module that they mean.
_original = pathlib.Path(sysconfig.get_path("stdlib"), "tabnanny.py")
if _original.exists():
    exec(compile(_original.read_bytes(), _original, "exec"))  # noqa: S102
