"""Every health problem that claims to end by itself does so, on each kind of node, and each kind reports it. A case keeps up the
cause until then; afterwards the cluster must settle without a remedy. The argument selects a case."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

from console_api import Console
from disaster import Repository
from health import codes, wait_settled
from index_rebuild import long_scan
from load import MIB, put_all
from mail import OPERATORS, SENDER, MailServer, Webhook
from metadata_copy import allow_renewal, block_renewal
from mixed_cluster import BUCKET, KINDS, NO_ROLE, NON_MEMBER, VOTER, covers, run_case
from operator_cli import admin, admin_json, wait_status
from outcome import run_test, wait_until
from payload import stream
from relay import Relay
from replication import add_remote, must, put_document
from server import Server
from trio import start_together

WITH_ROLE = (VOTER, NON_MEMBER)
SUBSCRIPTION = """<NotificationConfiguration><QueueConfiguration><Queue>arn:gabion:sqs::hook:webhook</Queue>
<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>"""


@contextmanager
def sick(cluster, kind, path="drive1"):
    """The node of each kind has the fault."""
    with ExitStack() as stack:
        for node in cluster.nodes.values():
            stack.enter_context(node.sickness.of(node.directory / path, kind))
        yield


def write_much(cluster):
    """With slow_repair(), moving the share of one drive takes a minute or more."""
    put_all(cluster.ledger, cluster.first.s3(), BUCKET, [4 * MIB], prefix="large", count=24)


@contextmanager
def slow_repair(cluster):
    admin(cluster.first, "repair", "set-rate", "64KiB")
    yield
    admin(cluster.first, "repair", "set-rate", "auto")


def drive_names(cluster, drive="drive1", kinds=KINDS):
    return [f"{cluster.nodes[kind].name}/{drive} " for kind in kinds]


@covers("DRIVE_SLOW", "DRIVE_DOWN", "REPAIR_WAITING")
def sick_drives(cluster):
    cluster.start()
    with sick(cluster, "slow"):
        cluster.write("slow", count=2)
        cluster.wait_problem("DRIVE_SLOW", *drive_names(cluster))
    cluster.settle()
    admin(cluster.first, "repair", "pause")
    with sick(cluster, "read-only"):
        cluster.write("read-only")
        cluster.wait_problem("DRIVE_DOWN", *drive_names(cluster))
        cluster.wait_problem("REPAIR_WAITING")
    admin(cluster.first, "repair", "resume")


@covers("DRIVE_INCOMPLETE", "DATA_UNAVAILABLE")
def incomplete_drives(cluster):
    nodes = cluster.start().values()
    with ExitStack() as stack:
        for node in nodes:
            node.stop()
            shutil.rmtree(node.drives[0] / "index")
            stack.enter_context(long_scan(node.sickness, node.drives[0]))
            node.start(wait=False)
        cluster.wait_problem("DRIVE_INCOMPLETE", *(f"{node.drives[0]}) is not used until its index" for node in nodes))
        cluster.wait_problem("DATA_UNAVAILABLE", "rebuilt their indexes")
    cluster.settle()
    for node in nodes:  # the check after a crash, which is too short to be seen
        node.kill()
        node.start()


@covers("METADATA_COPYING", "DRIVE_INCOMPLETE")
def metadata_copies(cluster):
    """A node without the role has no copy."""
    cluster.start()
    write_much(cluster)
    for kind, node in cluster.nodes.items():
        dead, arguments = node.drives[1], cluster.lose_drive(node)
        with slow_repair(cluster), node.sickness.of(dead / "metadata", "full"):
            admin(cluster.first, "drive", "replace", *arguments)
            cluster.wait_problem("DRIVE_INCOMPLETE", f"{dead} are being rebuilt")
            if kind in WITH_ROLE:
                cluster.wait_problem("METADATA_COPYING", f"{node.name}/drive2 ")
        wait_settled(cluster.first, healthy=False)  # the copy may wait a minute for its next attempt


@covers("METADATA_COPY_FAILED")
def failed_copies(cluster):
    """A drive that returns gets a new copy, which fails at first."""
    cluster.start()
    with sick(cluster, "read-only", "drive2"):
        cluster.write("read-only")
        cluster.wait_problem("DRIVE_DOWN", *drive_names(cluster, "drive2"))
        for kind in WITH_ROLE:
            block_renewal(cluster.nodes[kind].drives[1])
    cluster.wait_problem("METADATA_COPY_FAILED", *drive_names(cluster, "drive2", WITH_ROLE))
    for kind in WITH_ROLE:
        allow_renewal(cluster.nodes[kind].drives[1])


@covers("DATA_POORLY_SPREAD", "DATA_UNDERPROTECTED", "REBUILD_WAITING", "DRIVE_FULL", "METADATA_COPY_SUSPENDED")
def protection(cluster):
    """3+2 survives two of five nodes, but only one of four, like 4+2 of five."""
    cluster.start()
    with sick(cluster, "full"):
        cluster.wait_problem("DRIVE_FULL", *drive_names(cluster))
        cluster.wait_problem("METADATA_COPY_SUSPENDED", *drive_names(cluster, kinds=WITH_ROLE))
        admin(cluster.first, "class", "set", "STANDARD", "3+2", "--yes")
        cluster.wait_problem("DATA_UNDERPROTECTED", "4+2")
        cluster.wait_problem("REBUILD_WAITING", *(name.strip() for name in drive_names(cluster)))
    cluster.settle()
    write_much(cluster)
    for kind in (NO_ROLE, NON_MEMBER, VOTER):
        cluster.settle()
        admin(cluster.first, "node", "drain", cluster.nodes[kind].name, "--yes", "--wait")
        with slow_repair(cluster):
            admin(cluster.first, "node", "undrain", cluster.nodes[kind].name, "--yes")
            cluster.wait_problem("DATA_POORLY_SPREAD", "is being spread over more nodes")


@covers("REDUNDANCY_UNKNOWN")
def count(cluster):
    """Status counts up to 1,000 manifests itself. The count of more is soon over, so a status may miss it."""
    cluster.start()
    must(cluster.first.s3().create_bucket("many"))
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda number: must(cluster.first.s3().put("many", str(number), stream(number, 9000))), range(1010)))
    for kind, node in cluster.nodes.items():

        def is_unknown_after_change(node=node):
            was_wide = "2+2" in admin(node, "class", "ls").stdout
            admin(node, "class", "set", "STANDARD_IA", "2+1" if was_wide else "2+2", "--yes")
            return "REDUNDANCY_UNKNOWN" in codes(admin_json(node, "cluster", "status"))

        wait_until(is_unknown_after_change, 90, f"{node.name} reports REDUNDANCY_UNKNOWN", 0.3)
        cluster.used.add(("REDUNDANCY_UNKNOWN", kind))
        cluster.settle()


@covers("METADATA_TOO_FEW_VOTERS", "PROTECTION_BELOW_RULE")
def voters(cluster):
    """Votes are given and moved only while three metadata nodes are up. Nodes without the role do not count."""

    def join(kind, zone):
        return cluster.new_node(kind, "--domain-path", f"zone-{zone}").start()

    def check_needs_no_action(code):
        cluster.wait_problem(code)
        wait_status(cluster.first, lambda now: any(it["code"] == code and it["endsByItself"] for it in now["problems"]), code)

    first, second = join(VOTER, "a"), join(VOTER, "a")
    must(first.s3().create_bucket(BUCKET))
    join(NO_ROLE, "c")
    second.stop()
    cluster.wait_problem("NODE_DOWN", kinds=[NO_ROLE])
    cluster.nodes[VOTER] = first
    third = join(NON_MEMBER, "b")
    check_needs_no_action("METADATA_TOO_FEW_VOTERS")
    second.start()
    cluster.settle(lambda status: status["metadataMembersUp"] == 3)
    cluster.write("seed")
    third.stop()
    cluster.wait_problem("NODE_DOWN", kinds=[NO_ROLE])
    join(NON_MEMBER, "c")
    check_needs_no_action("PROTECTION_BELOW_RULE")
    third.start()


@covers("NODE_UNREACHABLE")
def network(cluster):
    for node in cluster.start().values():
        relay = Relay(int(node.arguments[1].rpartition(":")[2]))
        node.arguments += ["--cluster-advertise", f"127.0.0.1:{relay.port}"]
        node.restart()
        cluster.settle()
        relay.reset(stall_after=0)
        cluster.wait_problem("NODE_UNREACHABLE", f"{node.name} ")
        relay.reset()
        cluster.settle()


@covers("BACKUP_FAILING", "RESTORE_WAITING", "IMPORT_WAITING", "EVENTS_FAILING")
def targets(cluster):
    """The node of each kind has a repository. The cluster chooses the nodes that import and deliver events."""
    hook, far = Webhook(), Server(cluster.directory / "far", 1).start()
    nodes = cluster.start(f"--events-webhook=hook={hook.url}").values()
    for node in nodes:
        repository = Repository(node.directory)
        admin(node, "backup", "add", node.name, str(repository.path), "--node", node.name, "--bucket", BUCKET,
              "--tenant", "default", "--passphrase-file", str(repository.passphrase))
        admin(node, "backup", "now", node.name, "--wait")
    must(far.s3().create_bucket("old"))
    add_remote(cluster.first, "far", far.endpoint)
    admin(cluster.first, "import", "start", "far", "--tenant", "default", "--follow", "--interval", "1")
    far.stop()
    hook.answer = lambda _: (503, b"")
    must(put_document(cluster.first.s3(), f"/{BUCKET}", "notification", SUBSCRIPTION))
    with sick(cluster, "paused", "repository/packs"):
        for node in nodes:
            admin(node, "backup", "restore", node.name, "--bucket", BUCKET, "--to", f"from-{node.name}", "--at", "latest")
        cluster.write("late")
        for node in nodes:
            node.kill()
            (node.directory / "repository").rename(node.directory / "away")
    start_together(*nodes)
    cluster.wait_problem("RESTORE_WAITING", "R-1", "R-2", "R-3")
    cluster.wait_problem("BACKUP_FAILING", *(f"has waited on {node.name} " for node in nodes))
    cluster.wait_problem("IMPORT_WAITING")
    cluster.wait_problem("EVENTS_FAILING")
    for node in nodes:
        (node.directory / "away").rename(node.directory / "repository")
    far.start()
    hook.answer = lambda _: (200, b"ok")


@covers("MAIL_FAILING", "MAIL_REFUSED")
def letters(cluster):
    """Each letter arises on another kind of node."""
    mail = MailServer(cluster.directory / "mail", "none")
    cluster.start("--web-url", "http://files.test")
    admin(cluster.first, "alarm", "delay", "1s")
    admin(cluster.first, "alarm", "mail", mail.url, "--no-tls", "--from", SENDER, "--to", OPERATORS)
    for kind, node in cluster.nodes.items():
        address = f"{node.name}@firm.test"
        mail.on_recipient = lambda to: None if to == OPERATORS else "451 4.3.0 lookup failure"
        invite = ("user", "invite", node.name, "--email", address)
        wait_until(lambda: "mailedTo" in admin_json(node, *invite), 60, f"{node.name} knows the mail server", 0.5)
        cluster.wait_problem("MAIL_FAILING", address, kinds=[kind])
        mail.on_recipient = lambda _: None
        invitation = wait_until(lambda: [it for it in mail.received if it.to == address], 90, "the invitation arrives")[0]
        token, code = invitation.link.split("/")[-2:]
        console, password = Console(node.admin_port), "A long password, 4 the test"
        console.must("POST", "password-link/redeem", {"token": token, "password": password, "mail_code": code})
        console.must("POST", "session", {"tenant": "default", "user": node.name, "password": password})
        mail.unknown.add(f"wrong-{address}")
        console.must("POST", "contact", {"address": f"wrong-{address}", "password": password})
        cluster.wait_problem("MAIL_REFUSED", f"wrong-{address}", kinds=[kind])
        cluster.settle()


CASES = (sick_drives, incomplete_drives, metadata_copies, failed_copies, protection, count, voters, network, targets, letters)
run_test(lambda directory: run_case(directory, *CASES))
