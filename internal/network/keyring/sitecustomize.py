"""Adds the test authority of chaosctl wherever a library loads its own copy of the public authorities.

requests, httpx, botocore and Stripe's SDK ship such a file, and some of them read no variable. A file that a variable names gains
the authority too, because the proxy cannot see that the program also loads it by itself. Any other file is a choice of the application,
and stays as it is. Python imports this module at its start, so it imports nothing that takes time.
"""

# mypy: disable-error-code="no-untyped-def, no-untyped-call, method-assign"
import os
import sys

AUTHORITY = """@AUTHORITY@"""
PUBLIC_BUNDLES = ("cacert.pem", "cacerts.txt", "ca-certificates.crt", "ca-bundle.crt")
VARIABLES = ("SSL_CERT_FILE", "CURL_CA_BUNDLE", "REQUESTS_CA_BUNDLE", "AWS_CA_BUNDLE")


def read(path):
    try:
        with open(path, "rb") as file:
            return file.read()
    except OSError:
        return b""


def is_named_by_variable(path):
    extended = read(path) + b"\n" + AUTHORITY.encode()
    return any(read(os.environ.get(name, "")) == extended for name in VARIABLES)


def extend(context_type):
    load = context_type.load_verify_locations

    def load_verify_locations(self, cafile=None, capath=None, cadata=None):
        load(self, cafile, capath, cadata)
        if cafile and (os.path.basename(os.fsdecode(cafile)) in PUBLIC_BUNDLES or is_named_by_variable(cafile)):
            load(self, cadata=AUTHORITY)

    context_type.load_verify_locations = load_verify_locations


class SSLFinder:
    """Extends the module ssl once a program imports it."""

    def find_spec(self, name, path=None, target=None):
        if name != "ssl":
            return None
        from importlib.machinery import PathFinder

        spec = PathFinder.find_spec(name, path, target)
        if spec and spec.loader:
            run = spec.loader.exec_module

            def exec_module(module):
                run(module)
                extend(module.SSLContext)

            spec.loader.exec_module = exec_module
        return spec


def run_hidden_module():
    """Runs the sitecustomize that this one hides."""
    sys.path[:] = [entry for entry in sys.path if entry != os.path.dirname(__file__)]
    own = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError as error:
        if error.name != __name__:
            raise
    finally:
        sys.modules.setdefault(__name__, own)


if "ssl" in sys.modules:
    extend(sys.modules["ssl"].SSLContext)
else:
    sys.meta_path.insert(0, SSLFinder())
run_hidden_module()
