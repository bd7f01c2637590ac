"""How long the overviews of the web application take for a user with one disk, and for one with 50 such disks. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/web/overviews.py

Each disk has 200 files, five items in the trash, a favorite and a link.
"""

from browser import person, run_script
from disk_tenant import Tenant, allow
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory, drives=1) as server:
        users = {name: person(Tenant(server, name), "ann", allow("s3:CreateBucket", "*")) for name in ("one", "fifty")}
        run_script(server, "../bench/web/overviews", **users)


run_test(body)
