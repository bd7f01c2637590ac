"""A month of office work with real programs on three running clients, one of them on demand.

The ledger is a folder that no client touches. Each step runs there too, so it shows what one shared drive would contain. After each
week the disks and the computers must equal it. The story calls for one conflict copy, one `include` and two approvals.
"""

import contextlib
import re
import sqlite3
import subprocess
import zipfile

from outcome import check, check_equal, need, say
from sync_client import check_same_tree, paths_in, read_tree, run_cases
from sync_mount import Mounted, need_mounts

# The three functions append a line as editors do. Fixed dates give commits the same ids in the ledger.
PRELUDE = """export GIT_AUTHOR_NAME=a GIT_COMMITTER_NAME=a EMAIL=a@example.com
    export GIT_AUTHOR_DATE=2026-03-02T09:00:00Z GIT_COMMITTER_DATE=2026-03-02T09:00:00Z
    save_in_place() { echo "$2" >> "$1"; }
    save_by_rename() { sed -i "\\$a $2" "$1"; }
    save_with_backup() { mv "$1" "$1~"; { cat "$1~"; echo "$2"; } > "$1"; rm "$1~"; }
"""
REPOSITORY_STATE = "cd site; git fsck --no-dangling; git show-ref --head; git stash list; git --no-optional-locks status -sb"


def comparable(tree):
    """Without git's own files, which REPOSITORY_STATE covers, and without the time and the device in a conflict copy's name."""
    return {re.sub(r"\(conflict [^)]*\)", "(conflict)", path): data for path, data in tree.items() if "/.git/" not in path}


class Office:
    """Ann has a desktop, which also syncs her own disk as ~/Own, and a laptop. Bob's folder is on demand."""

    def __init__(self, scene):
        self.team, self.own = scene.disk, scene.tenant.api.create("own")
        keys = {name: scene.tenant.user(name).s3.credentials for name in ("ann", "bob")}
        for disk, user, role in (self.team, "ann", "manager"), (self.own, "ann", "manager"), (self.team, "bob", "editor"):
            disk.share(role, user=user)
        self.desktop, self.laptop = (scene.computer(name, key=keys["ann"]) for name in ("desktop", "laptop"))
        self.desktop.add(f"{scene.server.endpoint}/own", keys["ann"], folder="Own")
        self.bob, self.ledger = Mounted(scene.directory / "bob"), scene.bare_computer("ledger")
        scene.computers.append(self.bob)
        self.bob.add(scene.url, keys["bob"], "--on-demand")
        self.ledger.folder.mkdir()
        (self.ledger.home / "Own").mkdir()
        self.online, self.questions = [self.desktop.start(), self.laptop.start(), self.bob.mount()], []

    @staticmethod
    def shell(computer, script):
        done = subprocess.run(["sh", "-ec", PRELUDE + script], cwd=computer.folder, env=computer.environment, text=True,
                              capture_output=True, check=False)
        check_equal(done.returncode, 0, f"{computer.home.name}: {script}: {done.stderr}")
        return done.stdout

    def work(self, computer, script, outcome=None):
        """`outcome` is the script for the ledger, if the computer is behind and so has other paths."""
        self.shell(computer, script)
        self.shell(self.ledger, outcome or script)

    def sync(self, computer):
        """Records each question, and agrees to it."""
        output = computer.sync(code=(0, 1, 5))
        if "approve-deletes" in output:
            self.questions.append(f"{computer.home.name}: approve")
            computer.run("approve-deletes")
        for folder in computer.status()["folders"]:
            check_equal(folder["unsyncable"]["first"], [], f"what {computer.home.name} cannot sync")
            withheld = paths_in(folder["withheld"])
            check_equal(paths_in(folder["failures"]), withheld, f"the failures in {output}")
            for path in withheld:
                self.questions.append(f"{computer.home.name}: include {path}")
                computer.run("include", f"{folder['path']}/{path}")
        computer.sync()

    def end_day(self):
        for computer in self.online + self.online[:-1]:
            self.sync(computer)

    def end_week(self, questions=(), copies=0):
        self.end_day()
        check_equal(sorted(self.questions), sorted(questions), "the week's questions")
        self.questions.clear()
        self.team.s3.close()  # it may have been idle for too long
        for name, tree in ("the disk", self.team.contents()), *((each.home.name, each.tree()) for each in self.online):
            found = [path for path in tree if "(conflict" in path]
            check_equal(len(found), copies, f"{name}: the number of conflict copies in {found}")
            check_same_tree(comparable(tree), comparable(self.ledger.tree()), name)
        for tree in self.own.contents(), read_tree(self.desktop.home / "Own"):
            check_same_tree(tree, read_tree(self.ledger.home / "Own"), "Ann's own files")
        for computer in self.online:
            check_equal(self.shell(computer, REPOSITORY_STATE), self.shell(self.ledger, REPOSITORY_STATE),
                        f"the repository of {computer.home.name}")


def move_in(office):
    for computer in office.bob, office.ledger:
        with zipfile.ZipFile(computer.home / "forms.zip", "w") as archive:
            for number in range(12):
                archive.writestr(zipfile.ZipInfo(f"Forms/{number}"), f"form {number}\n")
    office.work(office.bob, "unzip -q ~/forms.zip")
    office.work(office.desktop, """mkdir -p Inbox Filed Weeks Template Clients/Miller Export ~/Own/Fair
        for f in Template/agenda Template/hours Clients/Miller/offer Clients/Miller/terms Clients/Miller/junk prices review
        do echo $f > $f; done
        for i in 1 2 3; do seq $i 30000 > ~/Own/Fair/$i.jpg; done; echo stand > ~/Own/Fair/notes
        for i in $(seq 105); do echo row $i > Export/$i; done; tar cf ~/template.tar -C Template .""")
    office.work(office.laptop, """git init -b main --template= site; cd site
        echo home > page; echo plain > style; git add .; git commit -m start""")
    office.end_day()


def routine(office, week):
    """The scanner and the week's folder use the same names every time."""
    say(f"week {week}")
    office.work(office.desktop, f"echo invoice {week} > Inbox/scan.pdf; mkdir Current; tar xf ~/template.tar -C Current")
    office.end_day()
    office.work(office.bob, f"mv Inbox/scan.pdf Filed/{week}.pdf; save_with_backup Current/hours 3{week}")
    office.work(office.desktop, f"save_by_rename Current/agenda topic{week}; save_in_place ~/Own/Fair/notes {week}")
    office.end_day()
    office.work(office.bob, f"mv Current Weeks/{week}")


@contextlib.contextmanager
def booking(computer, amount):
    with contextlib.closing(sqlite3.connect(computer.folder / "books.db")) as database:
        database.executescript(f"pragma journal_mode = wal; create table if not exists t(a); insert into t values ({amount})")
        yield


def first_week(office):
    with booking(office.desktop, 10), booking(office.ledger, 10):
        office.work(office.laptop, """cd site; save_in_place page draft; git stash; git switch -c colours
            save_by_rename style blue; git commit -am blue; git switch main; git stash pop; git commit -am draft""")
    office.work(office.bob, "for i in 1 2 3; do save_by_rename Forms/$i filled; done")
    office.work(office.desktop, "mkdir ~/card; for i in 1 2 3; do seq $i 999 > ~/card/$i; done; rclone sync ~/card Pictures")
    office.end_week()


def second_week(office):
    """The laptop leaves, and the others tidy up."""
    office.laptop.run("pause")
    office.online.remove(office.laptop)
    office.work(office.bob, "mv Clients Customers; save_in_place prices bob; unzip -qo ~/forms.zip; git -C site status")
    office.work(office.desktop, "mv review ~/Own; rm ~/card/1; echo cropped > ~/card/2; rclone sync ~/card Pictures")
    with booking(office.desktop, 20), booking(office.ledger, 20):
        office.desktop.sync(code=1)
        folder = office.desktop.wait_state("waiting")
        waiting = {path.partition("-")[0] for path in paths_in(folder["waiting"])}  # with its journal
        check_equal((waiting, paths_in(folder["failures"])), ({"books.db"}, []), "what waits, and what fails")
    office.end_week()


def third_week(office):
    """The laptop returns with work that knows nothing of the tidying."""
    laptop, edits = office.laptop, "save_by_rename offer discount; save_with_backup terms net; rm junk; echo met > visit"
    office.work(laptop, f"cd Clients/Miller; {edits}", f"cd Customers/Miller; {edits}")
    office.work(laptop, "save_by_rename prices ann", "printf 'prices\\nann\\n' > 'prices (conflict)'")
    office.work(laptop, "save_in_place review good", "printf 'review\\ngood\\n' > review")
    office.work(laptop, "cd site; git merge -m merge colours; echo call > contact; git add contact; git commit -m contact")
    laptop.run("resume")
    office.online.append(laptop)
    office.end_week(["laptop: include review"], copies=1)


def fourth_week(office):
    """Ann's approval covers her laptop, but not Bob's computer."""
    office.work(office.desktop, "mv ~/Own/Fair .; mv Pictures ~/Own")
    office.work(office.laptop, "cd site; git branch -d colours; save_in_place page idea; git stash; git gc")
    with booking(office.bob, 30), booking(office.ledger, 30):
        office.work(office.bob, "save_with_backup prices ann; rm prices?*")
    office.end_day()
    check_equal(len(office.team.history("Fair/notes")), 5, "the versions of a file that came from another disk")
    check(not office.questions, f"questions before the large deletion: {office.questions}")
    office.work(office.desktop, "rm -r Export")
    office.end_week(["desktop: approve", "bob: approve"])


def month(scene):
    office = Office(scene)
    move_in(office)
    for number, week in enumerate((first_week, second_week, third_week, fourth_week), 1):
        routine(office, number)
        week(office)


if __name__ == "__main__":
    need_mounts()
    need("git", "tar", "unzip", "rclone")
    run_cases([month])
