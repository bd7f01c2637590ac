"""The pages of classes and capacity show what is at a remote."""

from browser import run_script
from outcome import run_test
from replication import MIB, must
from server import Server
from tiers import QUICK, define, set_rule, wait_remote


def body(directory):
    with Server(directory / "far", drives=1) as far, Server(directory / "near", drives=1, arguments=QUICK) as server:
        must(far.s3().create_bucket("cold"))
        must(server.s3().create_bucket("data"))
        define(server, far.endpoint)
        must(server.s3().put("data", "a", bytes(3 * MIB)))
        set_rule(server.s3(), "data")
        wait_remote(server, 3 * MIB)
        run_script(server, "remote_class")


if __name__ == "__main__":
    run_test(body)
