"""A node is killed before a month's end, with requests that only it has counted. The bill is not final until it is back."""

import json

from billing import AdminApi, SetClock, SigningClient
from disk_tenant import succeeds
from health import wait_settled
from operator_cli import admin, joiner
from outcome import check_equal, run_test, wait_until
from server import ROOT, Server, free_port
from usage_ledger import time_of

PRICES = 'currency = "EUR"\nissuer = "Example"\nstorage.STANDARD = 0\nrequests.read = 1000\n'
MONTH, END = "2036-01", time_of("2036-02-01T00:00:00Z")
READS = 7


def start_nodes(directory, clock, prices):
    priced = ["--usage-prices", str(prices)]
    first = Server(directory / "n1", drives=1, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}", *priced])
    nodes = [clock.govern(first).start()]
    nodes += [clock.govern(joiner(first, directory / name, 1, *priced)).start() for name in ("n2", "n3")]
    wait_settled(first, lambda status: status["redundancy"]["survivesNodes"] == 1)
    return nodes


def body(directory):
    clock, prices = SetClock(directory / "shift", END - 3000), directory / "prices.toml"
    prices.write_text(PRICES)
    first, second, last = start_nodes(directory, clock, prices)

    def wait_for_bills(condition, what):
        """By the server's list and by a file. The commands may fail while the cluster elects a leader."""

        def bills():
            lists = (), ("--prices", str(prices))
            done = [admin(first, "--json", "bill", "default", "--month", MONTH, *more, code=None) for more in lists]
            found = [json.loads(each.stdout) for each in done if each.returncode == 0]
            return len(found) == len(lists) and all(map(condition, found)) and found

        return wait_until(bills, 120, what, step=0.3)

    s3 = SigningClient(last.port, ROOT, clock)
    succeeds(s3.create_bucket("photos"))
    succeeds(s3.put("photos", "file", b"content"))
    for _ in range(READS):
        succeeds(s3.get("photos", "file"))
    s3.send("GET", "/health/live", {"host": "127.0.0.1"})  # on the same connection: the request before it is counted
    last.kill()
    clock.move_to(END + 60)
    waiting = wait_for_bills(lambda bill: "n3" in bill.get("notFinalBecause", ""), "the bills wait for n3")
    check_equal([bill["final"] for bill in waiting], [False] * 2, "whether they are final without the counts of a node")

    last.start()
    final = wait_for_bills(lambda bill: bill["final"], "the bills are final")
    check_equal([bill["amountDue"] for bill in final], [f"{READS}.00"] * 2, "the amounts with the reads of the returned node")
    check_equal(AdminApi(last, clock).bill("default", MONTH), AdminApi(second, clock).bill("default", MONTH), "two nodes' bills")


if __name__ == "__main__":
    run_test(body)
