"""Whatever loss the status says is survived, is survived: on one node with six drives, and on three nodes with two each.

A round applies random events that stay within what the storage class can repair. It reads the status as soon as the redundancy is
known, inflicts exactly the loss that the status allows, compares every object with the ledger, and heals the store as the manual says.
GABION_SURVIVAL_SEED and GABION_SURVIVAL_ROUNDS choose other and longer runs.

With the argument `sick`, each round makes one drive slow, paused, read-only or full instead. No request may fail, health must name
the drive, and within ten minutes of the cause's end the cluster must be healthy without a command. Further arguments choose the kinds.
"""

import os
import random
import shutil
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from health import codes, summary, survives, wait_settled
from ledger import Ledger
from load import KIB, check_sweep, perform, sweep
from operator_cli import admin, wait_status
from outcome import check, run_test, say, wait_until
from scenario import written_size
from server import ROOT, Server, pause
from shifted import DAY, SharedShift, ShiftedClient
from sickness import Sickness, wait_named
from trio import Snapshot, is_frozen, start_together, start_trio

SEED = int(os.environ.get("GABION_SURVIVAL_SEED", "1"))
ROUNDS = int(os.environ.get("GABION_SURVIVAL_ROUNDS", "3"))
BUCKET = "data"
SIZES = (300, 20 * KIB, 200 * KIB, 200 * KIB, 600 * KIB)
KEYS = [f"k{number}" for number in range(60)]
PARITY = 2
REPORT_SECONDS = 2  # from a node's finding to the status: two heartbeats
TIMEOUT = 120


class Store:
    def __init__(self, directory, cluster):
        directory.mkdir()
        self.directory, self.rng = directory, random.Random(f"{SEED}/{directory.name}")
        self.clock = SharedShift(directory / "shift")
        self.sickness = Sickness(directory / "sickness")
        environment = self.clock.environment | self.sickness.environment
        environment["LD_PRELOAD"] += " " + self.clock.environment["LD_PRELOAD"]
        self.nodes = start_trio(directory, 2, environment) if cluster else [Server(directory / "n1", environment=environment).start()]
        for node in self.nodes:
            node.admin_environment = environment
        self.node_of = {drive: node for node in self.nodes for drive in node.drives}
        self.ledger = Ledger(directory / "ledger", SEED)
        self.absent = []
        check(self.s3().create_bucket(BUCKET).ok, "cannot create the bucket")
        self.write(30)

    def running(self):
        return next(node for node in self.nodes if node.running())

    def s3(self):
        return ShiftedClient("127.0.0.1", self.running().port, ROOT, self.clock.seconds)

    def write(self, count=12):
        """Puts and deletes. Each is repeated until it is acknowledged."""
        s3 = self.s3()
        for _ in range(count):
            kind, key, size = self.rng.choice(["put"] * 4 + ["delete"]), self.rng.choice(KEYS), self.rng.choice(SIZES)

            def acknowledged():
                answer = perform(self.ledger, s3, kind, BUCKET, key, size)
                return answer is not None and answer.ok

            wait_until(acknowledged, TIMEOUT, f"the {kind} of {key} is acknowledged", 0.2)
        s3.close()

    def compare(self, when):
        """Reads may be rejected while the nodes elect a leader and reconnect. A wrong answer fails at once."""
        end = time.monotonic() + 45
        while wrong := sweep(self.ledger, self.s3()):
            temporary = all(problem.startswith("unreadable") for problem in wrong)
            check(temporary and time.monotonic() < end, f"seed {SEED}, {when}: {len(wrong)} keys are wrong: {wrong[:2]}")
            pause(0.3)

    def snapshot(self, drives):
        node = self.node_of[drives[0]]
        shutil.rmtree(self.directory / "snapshot", ignore_errors=True)
        node.signal(signal.SIGSTOP)
        wait_until(lambda: is_frozen(node), TIMEOUT, "every thread of the node has stopped")
        snapshot = Snapshot(drives, self.directory / "snapshot")
        node.signal(signal.SIGCONT)
        return snapshot

    def halt(self, node):
        self.rng.choice([node.stop, node.kill])()

    def unmount(self, drive):
        drive.rename(drive.with_suffix(".away"))
        drive.mkdir()
        self.absent.append(drive)

    def mount(self, drive):
        drive.with_suffix(".away").replace(drive)
        self.absent.remove(drive)


def name_of(drive):
    return f"{drive.parent.name}/{drive.name}"


# Events that damage one drive, or one node.


def put_back(store, drives):
    node, snapshot = store.node_of[drives[0]], store.snapshot(drives)
    store.write()
    store.halt(node)
    snapshot.put_back()
    node.start()


def drive_put_back(store, drive):
    put_back(store, [drive])


def node_put_back(store, drive):
    put_back(store, store.node_of[drive].drives)


def damage_segments(store, drive):
    remove, share = store.rng.random() < 0.5, store.rng.uniform(0.1, 0.7)
    for segment in (drive / "segments").iterdir():
        if remove:
            segment.unlink()
        else:
            os.truncate(segment, int(written_size(segment) * share))


def segments_lost_while_stopped(store, drive):
    store.halt(store.node_of[drive])
    damage_segments(store, drive)
    store.node_of[drive].start()


def segments_lost_while_running(store, drive):
    def rebuilds():
        return store.node_of[drive].metric_sum("gabion_drive_index_rebuilds_total")

    before = rebuilds()
    damage_segments(store, drive)
    wait_until(lambda: rebuilds() > before, 30, f"the node notices the damage of {name_of(drive)}", 0.1)
    pause(REPORT_SECONDS)


def drive_absent(store, drive):
    store.halt(store.node_of[drive])
    store.unmount(drive)
    store.node_of[drive].start()


def drive_absent_for_one_run(store, drive):
    drive_absent(store, drive)
    store.write()
    store.halt(store.node_of[drive])
    store.mount(drive)
    store.node_of[drive].start()


# Events that damage nothing.


def crash(store):
    nodes = store.rng.sample(store.nodes, store.rng.choice([1, len(store.nodes)]))
    for node in nodes:
        node.kill()
    start_together(*nodes)


def clock_jump(store):
    store.clock.set(store.rng.choice([-2 * DAY, 600, 2 * DAY, 400 * DAY]))


def deal(rng, cards):
    """Every card once in random order, again and again, so that a short run has every kind of event."""
    while True:
        yield from rng.sample(cards, len(cards))


def apply_events(store, damages, harmless):
    """Returns the drives that were damaged: no more than the code can spare."""
    if node_put_back in damages:
        damages = [node_put_back]
    damages = sorted(dict.fromkeys(damages), key=lambda event: event is drive_absent)  # writes need all drives but one
    if len(store.nodes) == 1:
        drives = store.rng.sample(store.nodes[0].drives, len(damages))
    else:
        drives = [store.rng.choice(node.drives) for node in store.rng.sample(store.nodes, len(damages))]
    say(f"  {harmless.__name__}")
    harmless(store)
    for event, drive in zip(damages, drives):
        store.write()
        say(f"  {event.__name__}: {name_of(drive)}")
        event(store, drive)
    return store.node_of[drives[0]].drives if node_put_back in damages else drives


def inflict_allowed_loss(store, damaged, whole_nodes):
    """The loss hits what is intact, because that is the worst case. Nodes are killed, so that they repair nothing more."""
    drives = sorted(store.rng.sample(list(store.node_of), len(store.node_of)), key=lambda drive: drive in damaged)
    nodes = sorted(store.rng.sample(store.nodes, len(store.nodes)), key=lambda node: any(d in damaged for d in node.drives))
    whole_nodes = whole_nodes and len(store.nodes) > 1 and not store.absent

    def allows_loss(status):
        return survives(status)[0 if whole_nodes else 1] > 0

    status = wait_status(store.running(), lambda status: status["redundancy"]["known"], "the redundancy is known", TIMEOUT)
    if not allows_loss(status):  # then the first promise during the repair is tested
        say(f"  '{summary(status)}'; repair continues")
        admin_until_accepted(store, "repair", "resume")
        status = wait_status(store.running(), allows_loss, "the status allows a loss", TIMEOUT)
    node_count, drive_count = survives(status)
    if whole_nodes:
        lost = [node.directory.name for node in nodes[:node_count]]
        for node in nodes[:node_count]:
            node.kill()
    else:
        lost = [name_of(drive) for drive in drives[:drive_count]]
        affected = [node for node in store.nodes if set(node.drives) & set(drives[:drive_count])]
        for node in affected:
            node.kill()
        for drive in drives[:drive_count]:
            store.unmount(drive)
        start_together(*(node for node in affected if set(node.drives) - set(store.absent)))
    claim = f"'{summary(status)}' with {sorted(codes(status))}, and then the loss of {lost}"
    say(f"  {claim}")
    store.compare(claim)


def heal(store, replace):
    """Corrects the clock and starts the nodes. Absent drives return, or are replaced if their node runs."""
    was_scrub_due = store.clock.seconds > 30 * DAY
    store.clock.set(0)
    admin_until_accepted(store, "repair", "resume")
    restart = [node for node in store.nodes if not node.running() or set(node.drives) & set(store.absent)]
    for drive in list(store.absent):
        if replace and all(node.running() for node in store.nodes):
            say(f"  {name_of(drive)} is replaced")
            admin_until_accepted(store, "drive", "replace", name_of(drive), "--with", str(drive), "--yes")
            shutil.rmtree(drive.with_suffix(".away"))
            store.absent.remove(drive)
    for node in restart:
        node.stop()
    for drive in list(store.absent):
        store.mount(drive)
    start_together(*restart)
    full = (len(store.nodes) // 3, PARITY)
    repaired = wait_settled(store.running(), lambda status: survives(status) == full, healthy=False)
    if was_scrub_due and "JOB_FAILED_BLOCKS" in codes(repaired):  # it met the damage; only another scrub clears the warning
        say("  the scrub is repeated")
        admin_until_accepted(store, "scrub", "start", "--wait")
    wait_settled(store.running(), lambda status: survives(status) == full)
    store.compare("after healing")


def admin_until_accepted(store, *arguments):
    """Repeats a command while its safety check is unfinished (5), its plan is stale (6) or there is no leader (9)."""
    end = time.monotonic() + TIMEOUT
    while (done := admin(store.running(), *arguments, code=None)).returncode in (5, 6, 9) and time.monotonic() < end:
        pause(0.3)
    check(done.returncode == 0, f"{' '.join(arguments)} ended with {done.returncode}: {done.stderr}")


def run_rounds(directory, cluster):
    store = Store(directory, cluster)
    kinds = [drive_put_back, segments_lost_while_stopped, segments_lost_while_running, drive_absent, drive_absent_for_one_run]
    damages, harmless = deal(store.rng, kinds), deal(store.rng, [crash, clock_jump])
    paused, whole_nodes, replace = (deal(store.rng, [True, False]) for _ in range(3))
    for number in range(ROUNDS):
        say(f"{directory.name}, round {number + 1}")
        if next(paused):  # otherwise so small a store is mostly repaired before the status is read
            say("  repair is paused")
            admin_until_accepted(store, "repair", "pause")
        one_node = cluster and number % 4 == 0
        events = [node_put_back] if one_node else [next(damages) for _ in range(store.rng.randint(1, PARITY))]
        damaged = apply_events(store, events, next(harmless))
        inflict_allowed_loss(store, damaged, one_node or next(whole_nodes))
        heal(store, next(replace))
    for node in store.nodes:
        node.kill()


def request_without_failure(store, when):
    """Through every node at once, each with keys of its own."""

    def send(number, rng):
        s3 = store.nodes[number].s3(timeout=60)
        for _ in range(8):
            kind, key = rng.choice(["put"] * 4 + ["delete"]), rng.choice(KEYS[number :: len(store.nodes)])
            answer = perform(store.ledger, s3, kind, BUCKET, key, rng.choice(SIZES))
            check(answer is not None and answer.ok, f"seed {SEED}, {when}: the {kind} of {key} got {answer}")

    with ThreadPoolExecutor() as pool:
        list(pool.map(send, range(len(store.nodes)), [random.Random(store.rng.random()) for _ in store.nodes]))


def run_sick_rounds(directory, cluster):
    store = Store(directory, cluster)
    kinds = sys.argv[2:] or ["slow", "paused", "read-only", "full"]
    cards, full = deal(store.rng, kinds), (len(store.nodes) // 3, PARITY)
    for _ in range(max(ROUNDS, len(kinds))):
        drives = list(store.node_of)
        kind, drive = next(cards), store.rng.choices(drives, [4 if (each / "metadata").exists() else 1 for each in drives])[0]
        when = f"with {name_of(drive)} {kind}"
        with store.sickness.of(drive, kind):
            request_without_failure(store, when)
            wait_named(store.running(), name_of(drive), kind)
            request_without_failure(store, when)
            check_sweep(store.ledger, store.s3(), when)

        def has_returned():
            request_without_failure(store, f"while {name_of(drive)} returns")
            status = store.running().cluster_status()
            return status and not any(name_of(drive) in problem["message"] for problem in status["problems"])

        wait_until(has_returned, 300, f"{name_of(drive)} is back in service", 2)
        wait_settled(store.running(), lambda status: survives(status) == full, seconds=300)
        inflict_allowed_loss(store, [drive], whole_nodes=True)
        heal(store, replace=False)
    for node in store.nodes:
        node.kill()


def main(directory):
    say(f"GABION_SURVIVAL_SEED={SEED} GABION_SURVIVAL_ROUNDS={ROUNDS}")
    run = run_sick_rounds if sys.argv[1:2] == ["sick"] else run_rounds
    run(directory / "single", cluster=False)
    run(directory / "cluster", cluster=True)


run_test(main)
