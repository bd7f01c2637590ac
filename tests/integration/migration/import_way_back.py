"""Nothing goes round in circles when a bucket is replicated to the Gabion server that it is being imported from."""

from outcome import run_test
from server import ROOT, Server
from way_back import keep_a_way_back


def body(directory):
    with Server(directory / "old", drives=1) as old, Server(directory / "new", drives=1) as new:
        keep_a_way_back(new, old.s3(), old.endpoint, ROOT)


if __name__ == "__main__":
    run_test(body)
