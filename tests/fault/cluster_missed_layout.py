"""The last metadata member was down while the layout changed. `gabion recover-metadata` learns the layout from a node that it
knows, and refuses if only a node that it does not know has it."""

from health import wait_settled
from ledger import Ledger
from load import KIB, check_sweep, put_all
from operator_cli import admin, admin_json, joiner, recover
from outcome import check, run_test, say
from server import Server, free_port
from trio import start_together


def main(directory):
    first = Server(directory / "n1", drives=2, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}", "--standard", "1+1"]).start()
    survivor = joiner(first, directory / "n2", 1, "--roles", "gateway,metadata").start()
    known = joiner(first, directory / "n3", 1, "--roles", "gateway").start()
    ledger = Ledger(directory / "ledger", 1)
    check(first.s3().create_bucket("data").ok, "cannot create the bucket")
    put_all(ledger, first.s3(), "data", (100 * KIB,), count=10)
    written = admin_json(first, "raft", "status")["items"][0]["committed"]

    def has_copy(_):
        members = admin_json(first, "raft", "status")["items"][0]["members"]
        return any(member["node"] == "n2" and (member.get("matched") or 0) >= written for member in members)

    wait_settled(first, has_copy, healthy=False, seconds=60)
    survivor.stop()
    newcomer = joiner(first, directory / "n4", 2, "--roles", "gateway,chunkserver").start()
    admin(first, "ring", "rebalance", "--yes", "--wait=50")
    known.stop()
    first.kill()

    say("only the newcomer runs")
    done = recover(survivor, "n1")
    check(done.returncode == 1 and "when n4 joined" in done.stderr, f"the recovery: {done.stdout}{done.stderr}")

    say("a known node runs too")
    known.start(wait=False).wait_log("waiting for the cluster metadata", 60)
    done = recover(survivor, "n1")
    check(done.returncode == 0 and "takes it from n3" in done.stdout, f"the recovery: {done.stdout}{done.stderr}")
    known.kill()
    newcomer.kill()
    start_together(survivor, newcomer)
    check_sweep(ledger, newcomer.s3(), "after the recovery")


run_test(main)
