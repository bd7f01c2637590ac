"""A key is deleted while a node is paused. Requests that reach that node more than a second later are refused."""

import json
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from disk_tenant import allow
from health import wait_settled
from operator_cli import founder, joiner
from outcome import check, check_equal, run_test, wait_until
from s3 import S3
from scenario import BUCKET
from tenancy import Admin


def body(directory):
    first = founder(directory / "n1", 1)
    others = [joiner(first, directory / name, 1).start() for name in ("n2", "n3")]
    wait_settled(first, seconds=90)
    root, admin = first.s3(), Admin(first)
    check(root.create_bucket(BUCKET).ok and root.put(BUCKET, "kept", b"kept").ok, "a PUT failed")
    admin.run("user", "create", "leaver")
    policy = json.dumps({"Version": "2012-10-17", "Statement": [allow("s3:*", "*")]})
    admin.run("policy", "put-inline", "all", policy, "--user", "leaver")
    for node in others:
        key = admin.key("key", "create", "leaver")
        clients = [S3("127.0.0.1", node.port, key, 30) for _ in range(3)]
        for client in clients:
            wait_until(lambda client=client: client.get(BUCKET, "kept").ok, 30, "the key works")
        node.signal(signal.SIGSTOP)
        with ThreadPoolExecutor() as pool:
            try:
                admin.run("key", "rm", key.access_key, "--yes")
                time.sleep(1.1)  # the guarantee allows a second
                sent = [pool.submit(clients[0].get, BUCKET, "kept"), pool.submit(clients[1].put, BUCKET, "kept", b"other"),
                        pool.submit(clients[2].delete, BUCKET, "kept")]
                time.sleep(0.3)  # the requests are queued before the node can refresh its accounts
            finally:
                node.signal(signal.SIGCONT)
        check_equal([each.result().status for each in sent], [403] * 3, "GET, PUT and DELETE with a deleted key")
        check_equal(root.get(BUCKET, "kept").body, b"kept", "the object")
    for node in (first, *others):
        node.kill()


if __name__ == "__main__":
    run_test(body)
