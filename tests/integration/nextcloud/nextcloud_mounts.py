"""Nextcloud's desktop client meets team disks and shares that are moved, renamed, withdrawn or read-only, and files that have
namesakes. Arguments: the cases to run; by default all."""

import sys

from backed_up_site import files_of
from disk_tenant import Tenant
from nextcloud_cmd import CHUNK_BYTES, Desktop
from outcome import check, check_equal, run_test, say
from people import home
from server import Server
from sync_client import check_same_tree

OWN = {"notes": b"notes", "Private/diary": b"diary"}
TEAM = {"plan": b"plan", "docs/minutes": b"minutes"}
REPORTS = {"first": b"first quarter", "old/last": b"last year"}
WRITES = ("PUT", "MKCOL", "MOVE", "DELETE")


def below(folder, files):
    return {f"{folder}/{path}": data for path, data in files.items()}


ALL = OWN | below("Projects", TEAM) | below("Reports", REPORTS)


class Office:
    """Ann's computer has her home, the team disk "Projects", and the folder "Reports" of Bob's home."""

    def __init__(self, directory, server):
        self.tenant = Tenant(server, directory.name.replace("_", "-"))
        ann, bob = self.tenant.user("ann"), self.tenant.user("bob")
        self.own, self.bobs, self.team = home(ann), home(bob), self.tenant.api.create("team", title="Projects")
        self.own.fill(OWN)
        self.team.fill(TEAM)
        self.bobs.fill(below("Reports", REPORTS))
        self.team.share("editor", user="ann")
        self.bobs.share("editor", user="ann", path="Reports")
        self.desktop = Desktop(directory, server, "ann", ann.s3.credentials)
        self.settle(ALL)
        self.mark()

    def mark(self):
        self.cursors = {disk: disk.head() for disk in (self.own, self.team, self.bobs)}

    def check_unchanged(self):
        """Since mark()."""
        for disk, cursor in self.cursors.items():
            check_equal(disk.changes(cursor)[0], [], f"the changes of {disk.name}")

    def settle(self, want):
        """One sync must give these files, and the next must have nothing to do."""
        self.desktop.sync()
        check_same_tree(files_of(self.desktop.tree()), want, "the computer")
        self.desktop.sync()
        check_equal(self.desktop.requested("GET", *WRITES), [], "the transfers of another sync")


def check_files(disk, want):
    check_same_tree(files_of(disk.contents()), want, disk.name)


def deleted_mounts_come_back(office):
    for mount in ("Projects", "Reports"):
        office.desktop.delete(mount)
    office.desktop.sync()
    check_equal(sorted(office.desktop.requested(*WRITES)), ["Projects", "Reports"], "the client's changes")
    office.settle(ALL)
    office.check_unchanged()


def mount_is_deleted_while_a_colleague_works(office):
    office.desktop.delete("Projects")
    office.team.put("new", b"unseen")
    office.settle(OWN | below("Reports", REPORTS) | {"Projects/new": b"unseen"})
    for entry in office.team.trash():
        office.team.do("restore", node=entry["id"], path=entry["path"])
    office.settle(ALL | {"Projects/new": b"unseen"})


def moved_mounts_come_back(office):
    for source, target in (("Projects", "Mine"), ("Reports", "Bob's"), ("Projects", "Private/Projects"),
                           ("Reports", "Projects/docs/Reports")):
        office.desktop.move(source, target)
        office.desktop.sync()
        office.settle(ALL)
        office.check_unchanged()


def work_in_a_renamed_mount(office):
    work = {"new": b"new", "folder/large": bytes(3 * CHUNK_BYTES)}
    office.desktop.move("Projects", "Mine")
    office.desktop.write(below("Mine", work | {"plan": b"edited"}))
    office.desktop.sync(code=(0, 1))
    office.desktop.sync()
    check_equal(office.desktop.take_conflict_copies(), [b"edited"], "the conflict copies")
    office.settle(ALL | below("Projects", work))
    check_files(office.team, TEAM | work)
    check_equal(office.own.changes(office.cursors[office.own])[0], [], "the changes of the home")


def title_changes(office):
    work = {"plan": b"edited", "docs/new": b"new"}
    office.desktop.write(below("Projects", work))
    office.team.must("PUT", "settings", {"title": "Vorhaben 计划"})
    office.bobs.move("Reports", "Figures")
    office.desktop.sync()
    check_equal(office.desktop.requested("GET"), [], "the downloads")
    office.settle(OWN | below("Vorhaben 计划", TEAM | work) | below("Figures", REPORTS))
    check_files(office.team, TEAM | work)
    check_files(office.own, OWN)


def clash_with_another_disk(office):
    rest = OWN | below("Reports", REPORTS)
    other = office.tenant.api.create("other", title="projects")
    other.put("plan", b"another plan")
    office.desktop.write({"Projects/plan": b"before"})
    other.share("editor", user="ann")
    office.settle(rest | below("Projects (team)", TEAM | {"plan": b"before"}) | {"projects (other)/plan": b"another plan"})
    office.desktop.write({"Projects (team)/plan": b"during"})
    other.must("DELETE", "members", user="ann")
    office.settle(ALL | {"Projects/plan": b"during"})
    check_files(office.team, TEAM | {"plan": b"during"})
    check_files(other, {"plan": b"another plan"})
    check_files(office.own, OWN)


def clash_with_an_own_folder(office):
    rest = OWN | below("Reports", REPORTS)
    office.own.fill({"Projects/plan": b"my own plan"})
    office.mark()
    office.settle(rest | below("Projects (team)", TEAM) | {"Projects/plan": b"my own plan"})
    office.check_unchanged()
    office.own.move("Projects", "Ideas")
    office.mark()
    office.settle(ALL | {"Ideas/plan": b"my own plan"})
    office.check_unchanged()


def clash_with_unsent_work(office):
    """The client cannot tell that a name now belongs to another folder, so the work stays under that name."""
    office.desktop.write({"Projects/plan": b"edited"})
    office.own.fill({"Projects/idea": b"idea"})
    own = OWN | {"Projects/idea": b"idea", "Projects/plan": b"edited"}
    office.settle(own | below("Projects (team)", TEAM) | below("Reports", REPORTS))
    check_files(office.team, TEAM)
    check_files(office.own, own)
    office.desktop.write({"Projects/unsent": b"unsent"})
    office.own.move("Projects", "Ideas")
    office.settle(ALL | {"Ideas/idea": b"idea", "Ideas/plan": b"edited", "Projects/unsent": b"unsent"})
    check_files(office.team, TEAM | {"unsent": b"unsent"})


def member_is_removed(office):
    office.desktop.write({"Projects/plan": b"unsent"})
    office.team.must("DELETE", "members", user="ann")
    office.bobs.must("DELETE", "members", user="ann", path="Reports")
    own = OWN | {"Projects/plan": b"unsent"}
    office.settle(own)
    check_files(office.own, own)
    office.team.share("editor", user="ann")
    office.settle(own | below("Projects (team)", TEAM))
    del office.cursors[office.own]
    office.check_unchanged()


def disk_is_read_only(office):
    desktop = office.desktop
    office.team.share("reader", user="ann")
    office.settle(ALL)
    check_equal((desktop.folder / "Projects/docs/minutes").stat().st_mode & 0o222, 0, "the write permissions of a file")
    for path in ("Projects", "Projects/docs", "Projects/plan"):
        (desktop.folder / path).chmod(0o700)
    desktop.write({"Projects/plan": b"edited"})
    desktop.delete("Projects/docs/minutes")
    desktop.sync(code=(0, 1))
    check_equal(desktop.requested(*WRITES), [], "the changes that a reader sends")
    (desktop.folder / "Projects").chmod(0o700)
    check_equal(desktop.take_conflict_copies(), [b"edited"], "the conflict copies")
    office.settle(ALL)
    office.check_unchanged()
    office.team.share("editor", user="ann")
    office.settle(ALL)
    desktop.write({"Projects/docs/minutes": b"allowed"})
    desktop.sync()
    check_files(office.team, TEAM | {"docs/minutes": b"allowed"})


def single_file_is_shared(office):
    desktop, large = office.desktop, bytes(3 * CHUNK_BYTES)
    office.bobs.put("budget.ods", b"draft")
    office.bobs.share("editor", user="ann", path="budget.ods")
    office.settle(ALL | {"budget.ods": b"draft"})
    for data in (b"by Ann", large):
        desktop.write({"saving": data})
        desktop.move("saving", "budget.ods")
        office.settle(ALL | {"budget.ods": data})
        check(office.bobs.read("budget.ods") == data, "Bob does not have the edit")
    office.bobs.put("budget.ods", b"by Bob")
    office.settle(ALL | {"budget.ods": b"by Bob"})
    office.mark()
    for change in (lambda: desktop.delete("budget.ods"), lambda: desktop.move("budget.ods", "Private/mine.ods")):
        change()
        desktop.sync()
        office.settle(ALL | {"budget.ods": b"by Bob"})
        office.check_unchanged()


def namesake_is_on_the_server(office):
    office.desktop.write({"Projects/new": b"by Ann"})
    office.team.put("new", b"by Bob")
    office.desktop.sync()
    check_equal(office.desktop.take_conflict_copies(), [b"by Ann"], "the conflict copies")
    office.settle(ALL | {"Projects/new": b"by Bob"})


def namesake_comes_during_the_upload(office):
    desktop, want = office.desktop, dict(ALL)
    for name, data, last_request in (("new", b"by Ann", "PUT"), ("large", bytes(3 * CHUNK_BYTES), "MOVE"),
                                     ("plan", b"edited", "PUT"), ("docs/minutes", bytes(3 * CHUNK_BYTES), "MOVE")):
        def colleague_is_faster(exchange):
            if exchange.command == last_request:
                office.team.put(name, b"by Bob")
            exchange.forward()

        desktop.write({f"Projects/{name}": data})
        desktop.proxy.rule = colleague_is_faster
        desktop.sync(code=(0, 1))
        desktop.sync()
        check_equal(office.team.read(name), b"by Bob", f"{name} on the server")
        check(desktop.take_conflict_copies() == [data], f"{name} has no conflict copy")
        want[f"Projects/{name}"] = b"by Bob"
    office.settle(want)


def large_files_have_odd_names(office):
    """Some versions do not escape them in a header."""
    office.team.must("PUT", "settings", {"title": "100%25 ours"})
    office.desktop.sync()
    names = ("50% + more #1", "a%20b/c%2Fd", "why?", "计划")
    work = {name: name.encode() * CHUNK_BYTES for name in names}
    office.desktop.write(below("100%25 ours", work) | below("Reports", work))
    office.desktop.sync()
    check_files(office.team, TEAM | work)
    check_files(office.bobs, below("Reports", REPORTS | work))
    check_files(office.own, OWN)


CASES = (deleted_mounts_come_back, mount_is_deleted_while_a_colleague_works, moved_mounts_come_back, work_in_a_renamed_mount,
         title_changes, clash_with_another_disk, clash_with_an_own_folder, clash_with_unsent_work, member_is_removed,
         disk_is_read_only, single_file_is_shared, namesake_is_on_the_server, namesake_comes_during_the_upload,
         large_files_have_odd_names)


def body(directory):
    chosen = sys.argv[1:]
    check(set(chosen) <= {case.__name__ for case in CASES}, f"no such cases: {chosen}")
    with Server(directory / "server", drives=1) as server:
        for case in CASES:
            if not chosen or case.__name__ in chosen:
                say(case.__name__)
                case(Office(directory / case.__name__, server))


run_test(body)
