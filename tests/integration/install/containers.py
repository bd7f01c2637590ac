"""The two Compose files under podman: one node, and three that keep their data through new addresses and a lost volume."""

import os

from engine import published, run_engine_test
from outcome import check, check_equal, say, wait_until
from roots import REPOSITORY
from s3 import Credentials

ONE, THREE = REPOSITORY / "conf/container/compose.yaml", REPOSITORY / "conf/container/compose-cluster.yaml"
UP, DOWN = ("up", "--detach", "--no-build", "--wait"), ("down", "--timeout=60")


def check_one_node(engine):
    engine.compose(ONE, *UP)
    keys = Credentials(*engine.compose(ONE, "exec", "-T", "gabion", "gabion", "credentials").strip().split(":"))
    check(published(9000, keys).create_bucket("kept").ok and published(9000, keys).put("kept", "key", b"content").ok, "the upload")
    engine.compose(ONE, *DOWN)
    engine.compose(ONE, *UP)
    check_equal(published(9000, keys).get("kept", "key").body, b"content", "the object in a new container")
    engine.compose(ONE, "exec", "-T", "gabion", "gabion", "admin", "status")
    engine.compose(ONE, *DOWN)


def check_three_nodes(engine):
    objects = {f"key{number}": os.urandom(200_000) for number in range(20)}

    def wait_safe():
        def is_safe():
            status = engine.status("gabion-cluster-node2-1")
            return status.get("nodesUp") == 3 and status["redundancy"]["known"] and status["redundancy"]["survivesNodes"] and status

        return wait_until(is_safe, 180, "three nodes can lose one", step=1)["cluster"]

    def check_objects(port):
        check({key: published(port).get("kept", key).body for key in objects} == objects, f"the objects at port {port}")

    engine.compose(THREE, *UP)
    cluster = wait_safe()
    published(9000).create_bucket("kept")
    check(all(published(9010).put("kept", key, content).ok for key, content in objects.items()), "the uploads")
    say("new containers")
    engine.compose(THREE, *DOWN)
    engine.compose(THREE, "up", "--detach", "node3")  # it gets the first address
    engine.compose(THREE, *UP)
    wait_safe()
    check_objects(9020)
    say("the first node loses its volume")
    engine.compose(THREE, *DOWN)
    engine.podman("volume", "rm", "gabion-cluster_data1")
    engine.compose(THREE, *UP)
    check_equal(wait_safe(), cluster, "the cluster")
    engine.compose(THREE, "stop", "--timeout=60", "node3")
    wait_until(lambda: published(9000).head("kept", "key0").ok, 30, "two nodes serve")
    check_objects(9000)


def body(_, engine):
    check_one_node(engine)
    check_three_nodes(engine)


run_engine_test(body)
