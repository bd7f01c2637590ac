"""A node tells systemd when it is ready and when it stops, also when it is sealed or waits for its cluster."""

import socket
import uuid

from cluster import Cluster
from outcome import check, check_equal, run_test, say, wait_until
from server import Server
from tenancy import Admin

SECONDS = 60


class Manager:
    """The receiving end of NOTIFY_SOCKET."""

    def __init__(self, name):
        self.environment = {"NOTIFY_SOCKET": name}
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(name.replace("@", "\0", 1) if name.startswith("@") else name)
        self.socket.setblocking(False)

    def poll(self):
        try:
            return dict(line.split("=", 1) for line in self.socket.recv(4096).decode().splitlines())
        except BlockingIOError:
            return None

    def expect(self, status, **flags):
        message = wait_until(self.poll, SECONDS, f"a notification says {status!r}")
        check(status in message.pop("STATUS"), f"the status must say {status!r}")
        check_equal(message, flags, f"what comes with {status!r}")


def abstract_manager():
    return Manager(f"@gabion-test-{uuid.uuid4().hex}")


def start_and_stop(directory):
    manager = Manager(str(directory / "notify"))
    server = Server(directory / "plain", 1, environment=manager.environment).start(wait=False)
    manager.expect("opening")
    manager.expect("serving", READY="1")
    check(server.s3().create_bucket("first").ok, "a node that reports readiness serves at once")

    second = Server(directory / "second", 1, environment=manager.environment)
    second.port = server.port
    check_equal(second.start(wait=False).wait_exit(), 69, "the exit code when the port is taken")
    manager.expect("opening")
    check_equal(manager.poll(), None, "notifications of a node that failed to start")

    server.stop()
    manager.expect("stopping", STOPPING="1")


def sealed_start(directory):
    manager = abstract_manager()
    server = Server(directory / "sealed", 1, ["--master-key", "sealed"], environment=manager.environment).start(wait=False)
    manager.expect("opening")
    manager.expect("sealed", READY="1")
    (directory / "key").write_text("5a" * 32)
    Admin(server).run("unseal", "--key-file", str(directory / "key"))
    manager.expect("unsealed")
    manager.expect("serving", READY="1")
    server.stop()


def without_quorum(directory):
    manager = abstract_manager()
    with Cluster(directory / "cluster", nodes=3, drives_per_node=1) as cluster:
        cluster.kill(*cluster.nodes)
        cluster.start("n1", wait=False, environment=[f"n1:NOTIFY_SOCKET={manager.environment['NOTIFY_SOCKET']}"])
        manager.expect("quorum")
        wait_until(lambda: "waiting for the cluster" in cluster.log_tail("n1"), SECONDS, "the node waits for its cluster")
        check_equal(manager.poll(), None, "notifications without a quorum")
        cluster.start("n2")
        manager.expect("serving", READY="1")


def unusable_sockets(directory):
    for number, name in enumerate((str(directory / "absent"), "/" + "x" * 200, "relative")):
        with Server(directory / f"unusable{number}", 1, environment={"NOTIFY_SOCKET": name}) as server:
            server.wait_log("cannot notify the service manager")


def body(directory):
    for case in (start_and_stop, sealed_start, without_quorum, unusable_sockets):
        case(directory)
        say(case.__name__)


if __name__ == "__main__":
    run_test(body)
