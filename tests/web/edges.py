"""The page of edge caches, after real downloads through nginx."""

from browser import run_script
from disk_tenant import succeeds
from edge import Edge, add_edge
from outcome import run_test
from server import ROOT, Server


def body(directory):
    with Server(directory / "server", drives=1) as server:
        s3 = Edge(directory / "edge", add_edge(server, "paris", "default")).s3(ROOT)
        for bucket in ("files", "gone"):
            succeeds(s3.create_bucket(bucket))
        add_edge(server, "lyon", "default", "--bucket", "gone")
        succeeds(s3.request("DELETE", "/gone"))
        succeeds(s3.put("files", "a", bytes(1 << 20)))
        for _ in range(4):
            succeeds(s3.get("files", "a"))
        run_script(server, "edges")


if __name__ == "__main__":
    run_test(body)
