"""`gabion admin user handover` passes on what is the leaver's, gives nobody more than that, and survives a crash and a repeat."""

import threading
from concurrent.futures import ThreadPoolExecutor

from company import deny, policy
from disk_api import DiskApi
from disk_tenant import allow, succeeds
from link_visitor import new_link
from outcome import check, check_equal, run_test, say, wait_until
from people import Office, home, works
from server import Server
from tenancy import Admin

PARTIAL, CONFLICT = 8, 6
HAND_OVER = ("user", "handover", "gus", "--to", "ann")


class Team(Office):
    """Gus is going to leave, and Ann to succeed him."""

    def __init__(self, server, name):
        super().__init__(server, name)
        self.gus, self.ann, self.eve = (self.user(each) for each in ("gus", "ann", "eve"))
        self.home = home(self.gus)
        self.home.fill({"offers/a": b"offer", "offers/secret/b": b"margin"})

    def disk(self, name, **roles):
        disk = self.api.create(name)
        disk.put("file", b"x")
        for user, role in roles.items():
            disk.share(role, user=user)
        return disk

    def link(self, path="offers/a", disk="home-gus", by=None, **fields):
        return new_link(self.server, (by or self.gus).disk(disk), path, **fields)

    def hand_over(self, *flags, code=0):
        """The obstacle of each item, or else its state."""
        return {f"{each['type']} {each['name']}/{each.get('path', '')}": each.get("obstacle", each["state"])
                for each in self.json(*HAND_OVER, *flags or ["--yes"], code=code)["items"]}


def alive(*visitors):
    return [each.get("info").ok for each in visitors]


def whole_story(team):
    team.admin("user", "set", "gus", "--display-name", "Gus O'Brien")
    team.home.share("reader", user="eve", path="offers")
    home(team.eve).put("review", b"private")
    home(team.eve).share("reader", user="gus", path="review")
    team.disk("own", gus="manager")
    board = team.disk("board", gus="manager", eve="manager")
    offer, inbox, minutes = team.link(code="open sesame").unlock("open sesame"), team.link("offers", access="upload"), team.link("file", "board")
    plan = {"account gus/": "planned", "home home-gus/": "planned", "disk own/": "planned", "share home-gus/offers/": "planned",
            "link home-gus/offers/a": "planned", "link home-gus/offers/": "planned", "link board/file": "successor-denied",
            "access board/": "skipped", "access home-eve/review": "skipped"}
    check_equal(team.hand_over("--dry-run"), plan, "the plan")
    team.refuses("Gus O'Brien (gus) to ann", *HAND_OVER)
    check(works(team.gus) and len(team.ann.disks()) == 1, "a plan changed something")
    check_equal(team.hand_over(code=PARTIAL), {item: state.replace("planned", "done") for item, state in plan.items()}, "the result")
    check_equal((works(team.gus), alive(minutes)), (False, [False]), "the leaver, and the blocked link")
    check_equal({each["name"]: each["role"] for each in team.ann.disks()}, dict.fromkeys(["home-ann", "home-gus", "own"], "manager"),
                "the successor's disks")
    team.admin("user", "delete", "gus", "--yes")
    board.share("editor", user="ann")
    check_equal(team.hand_over()["link board/file"], "done", "the link after following the advice")
    check(offer.get("content").body == b"offer" and inbox.upload("order", b"x").ok and alive(minutes)[0], "the links of a deleted user")
    inherited = team.ann.disk("home-gus")
    check_equal(inherited.must("GET", "link", id=offer.link["id"])["url"], offer.link["url"], "the address that Ann is shown")
    check_equal([team.eve.disk(each["name"]).read("a") for each in team.eve.disks() if each.get("shared")], [b"offer"], "the share")

    newcomer = team.user("gus")
    team.refuses("Gus O'Brien, gus, deleted", *HAND_OVER, "--yes")
    check_equal([newcomer.disk(each["name"]).contents() for each in newcomer.disks()], [{}], "what a namesake has")
    (version,) = inherited.history("offers/a")
    check_equal([version.get(f"author{each}") for each in ("", "_display_name", "_departed")], ["gus", "Gus O'Brien", True], "the author")
    team.admin("user", "handover", "ann", "--to", "eve", "--yes")
    check(all(alive(inbox, minutes)) and team.eve.disk("home-gus").read("offers/a"), "a second handover")


def ended_links_stay_ended(team):
    team.admin("group", "create", "sales")
    team.admin("group", "add", "sales", "gus")
    team.disk("sales", ann="editor").share("editor", group="sales")
    former = team.disk("former", gus="editor", ann="editor")
    team.set_password("gus", "Correct-horse-1")
    stolen, kept, returned = (team.device("gus", "Correct-horse-1") for _ in range(3))
    links = [team.link(by=stolen), team.link("file", "former"), team.link(by=kept), team.link(by=returned), team.link("file", "sales")]
    team.admin("key", "delete", stolen.s3.credentials.access_key, "--yes")
    former.must("DELETE", "members", user="gus")
    team.admin("user", "disable", "gus")
    team.admin("key", "delete", kept.s3.credentials.access_key, "--yes")
    team.admin("group", "remove", "sales", "gus")
    check("Make a new link" in team.admin(*HAND_OVER, "--yes"), "no advice for the link whose creator lost the role")
    team.admin("user", "delete", "gus", "--yes")
    team.hand_over()
    check_equal(alive(*links), [False, False, False, True, True], "links that ended before and after the departure")


def visitors_gain_nothing(team):
    team.home.fill({"office/a": b"x", "narrow/a": b"x", "narrow/b": b"x", "common/a": b"x", "common/b": b"x"})
    elsewhere = {"NotIpAddress": {"aws:SourceIp": "127.0.0.1/32"}}
    limits = policy(deny("s3:GetObject", "home-gus/offers/secret/*"), deny("s3:GetObject", "home-gus/office/*", Condition=elsewhere))
    team.admin("policy", "put-inline", "limits", limits, "--user", "gus")
    team.admin("policy", "create", "common", policy(deny("s3:GetObject", "home-gus/common/b")))
    for user in ("gus", "ann"):
        team.admin("policy", "attach", "common", "--user", user)
    narrowing = policy(allow("s3:*", "*"), deny("s3:GetObject", "home-gus/narrow/b"))
    narrow = DiskApi.of(team.server, Admin(team.server).key("key", "create", "--tenant", team.name, "gus", "--policy", narrowing))
    limited, common = [team.link("offers"), team.link("office/a"), team.link("narrow", by=narrow)], team.link("common")
    team.admin("user", "delete", "gus", "--yes")
    check_equal(list(team.hand_over(code=PARTIAL).values()), ["done", *["leaver-limited"] * 3, "done"], "the home and the links")
    check_equal(alive(*limited) + [common.get("content", path=each).ok for each in "ab"], [False] * 3 + [True, False], "the visits")
    for each in limited:
        team.ann.disk("home-gus").must("DELETE", "links", id=each.link["id"])
    team.hand_over()


def policies_after_departure(team):
    """Each function sets a policy for a leaver with a link to P/, and returns what changes it after the departure."""
    def secret(name, **more):
        return policy(deny("s3:GetObject", f"home-{name}/P/secret", **more))

    def set_disk_policy(name, text=""):
        succeeds(team.api.s3.request("PUT" if text else "DELETE", f"/home-{name}", [("policy", "")], body=text.encode()))

    def attach(name, text):
        team.admin("policy", "create", name, text)
        team.admin("policy", "attach", name, "--user", name)

    def new_version(name):
        team.iam("CreatePolicyVersion", PolicyArn=f"arn:aws:iam::{team.name}:policy/{name}", SetAsDefault="true",
                 PolicyDocument=policy(allow("s3:*", "*")))

    def deleted(name):
        attach(name, secret(name))
        return lambda: (team.admin("policy", "detach", name, "--user", name), team.admin("policy", "delete", name, "--yes"))

    def edited(name):
        attach(name, secret(name))
        return lambda: new_version(name)

    def group(name):
        team.admin("group", "create", name)
        team.admin("group", "add", name, name)
        team.admin("policy", "put-inline", "p", secret(name), "--group", name)
        return lambda: team.admin("policy", "delete-inline", "p", "--group", name)

    def boundary(name):
        arn = team.json("policy", "create", name, policy({"Effect": "Allow", "Action": "*", "NotResource": "arn:aws:s3:::*/secret"}))["arn"]
        team.iam("PutUserPermissionsBoundary", UserName=name, PermissionsBoundary=arn)
        return lambda: new_version(name)

    def disk(name):
        set_disk_policy(name, secret(name, Principal={"AWS": f"arn:aws:iam::{team.name}:user/{name}"}))
        return lambda: set_disk_policy(name)

    def renamed(name):
        attach(name, secret("${aws:username}"))
        return lambda: team.admin("user", "rename", name, "gone")

    def moved(name):
        attach(name, secret(name))
        return lambda: team.api.disk(f"home-{name}").move("P/", "Q/")

    def harmless(name):
        disk(name)()
        attach(name, policy(allow("s3:GetObject", "other/*")))
        return lambda: new_version(name)

    wanted = dict.fromkeys((deleted, edited, group, boundary, disk), "policy-changed")
    wanted |= {renamed: "leaver-limited", moved: "leaver-limited", harmless: None}
    for prepare, obstacle in wanted.items():
        name = prepare.__name__
        own = home(team.user(name))
        own.put("P/secret", b"x")
        link, tidy = new_link(team.server, own, "P"), prepare(name)
        check_equal(link.get("content", path="secret").ok, not obstacle, f"{name}: the link before the departure")
        leaver = team.json("user", "disable", name)["id"]
        tidy()
        item = team.json("user", "handover", leaver, "--to", "ann", "--yes", code=PARTIAL if obstacle else 0)["items"][1]
        check_equal((item.get("obstacle"), link.get("content", path="secret").ok), (obstacle, not obstacle), name)
    team.admin("user", "enable", "disk")
    team.admin("user", "handover", "disk", "--to", "ann", "--yes")


def corrections(team):
    team.user("bob")
    link, disk = team.link(), DiskApi.of(team.server, team.root).disk("home-gus")

    def passes(leaver, successor, holder):
        printed = team.admin("user", "handover", leaver, "--to", successor, "--yes")
        listed = [each["creator"] for each in disk.pages("links", "links")]
        check_equal((listed, alive(link)), ([holder], [True]), f"the link after {leaver} to {successor}")
        return printed

    passes("gus", "eve", "eve")
    passes("eve", "bob", "bob")
    team.admin("user", "enable", "eve")
    passes("gus", "eve", "bob")
    passes("gus", "ann", "ann")
    passes("eve", "bob", "ann")
    disk.must("DELETE", "members", user="ann")
    passes("gus", "bob", "bob")
    team.admin("user", "enable", "gus")
    check("stays shared with bob" in passes("gus", "gus", "gus"), "the home's other manager is not named")
    passes("gus", "bob", "bob")
    team.admin("user", "enable", "gus")
    disk.must("DELETE", "members", user="bob")
    passes("gus", "gus", "gus")
    check(works(team.gus), "taking the links back disabled the user")


def to_each_other(team):
    for _ in range(20):
        team.link()

    def hand_over(leaver, successor):
        return team.command("user", "handover", leaver, "--to", successor, "--yes", code=None).returncode

    for _ in range(8):
        with ThreadPoolExecutor(2) as pool:
            check_equal(sorted(pool.map(hand_over, ("gus", "ann"), ("ann", "gus"))), [0, CONFLICT], "two opposite handovers")
        for name in ("gus", "ann"):
            team.iam("UpdateUser", UserName=name, Status="Active")


def in_the_trash(team):
    link, node = team.link("offers"), team.home.entry("offers")["id"]
    team.home.share("reader", user="eve", path="offers")
    team.home.delete("offers")
    check_equal(team.hand_over()["link home-gus/offers/"], "ended", "the link of a deleted folder")
    team.refuses(node, "disk", "share", "home-gus", "--user", "eve", "--remove")
    team.admin("disk", "share", "home-gus", "--user", "eve", "--remove", "--node", node)
    team.admin("disk", "trash", "restore", "home-gus", "offers/")
    team.hand_over()
    check_equal(alive(link), [True], "the link after a restore and a repeat")


def wrong_successor(team):
    link = team.link()
    team.admin("user", "handover", "gus", "--to", "eve", "--yes")
    check("gave it to eve" in team.admin(*HAND_OVER, "--yes"), "the earlier successor is not named")
    team.ann.disk("home-gus").must("DELETE", "members", user="eve")
    listed = team.ann.disk("home-gus").pages("links", "links")
    check_equal((alive(link), [each["creator"] for each in listed]), ([True], ["ann"]), "the link after the correction")
    team.admin("user", "rename", "gus", "gustav")
    team.user("gus")
    team.refuses("gustav, disabled", *HAND_OVER, "--yes")


def last_manager_by_group(team):
    team.admin("group", "create", "finance")
    team.admin("group", "add", "finance", "gus")
    team.disk("books").share("manager", group="finance")
    team.admin("group", "remove", "finance", "gus")
    check_equal(team.hand_over("--dry-run").get("disk books/"), "no-manager", "a disk that the leaver has lost")
    team.admin("group", "add", "finance", "gus")
    check_equal(team.hand_over("--dry-run").get("disk books/"), "planned", "the disk of an enabled leaver")
    team.admin("user", "delete", "gus", "--yes")
    check_equal(team.hand_over().get("disk books/"), "done", "the disk of a deleted leaver")


def refusals(team):
    team.admin("user", "disable", "eve")
    for text, leaver, successor in (("is disabled", "gus", "eve"), ("another user", "gus", "GUS"), ("no user", "gus", "x"),
                                    ("no user", "x", "ann")):
        team.refuses(text, "user", "handover", leaver, "--to", successor, "--yes")
    seen = team.json(*HAND_OVER, "--dry-run")["planId"]
    team.link()
    team.command(*HAND_OVER, "--plan-id", seen, code=CONFLICT)

    def run_as(credentials, code):
        Admin(team.server, credentials).run(*HAND_OVER, "--yes", "--tenant", team.name, code=code)

    everything = {"Effect": "Allow", "Action": "*", "Resource": "*"}
    run_as(team.ann.s3.credentials, 3)
    run_as(Office(team.server, "other").root, 3)
    run_as(team.user("clerk", {**everything, "Action": "gabion:HandOver"}).s3.credentials, 5)
    check(works(team.gus), "a refused handover disabled the leaver")
    run_as(team.user("blind", everything, deny("s3:GetObject", "home-*")).s3.credentials, PARTIAL)
    team.admin("policy", "put-inline", "no", policy(deny("s3:*", "home-gus", "home-gus/*")), "--user", "ann")
    check_equal(set(team.hand_over(code=PARTIAL).values()), {"successor-denied"}, "a successor who is denied the home")
    team.admin("policy", "delete-inline", "no", "--user", "ann")
    check_equal(len(team.ann.disks()), 1, "the successor's disks after the refusals")
    here = {"aws:SourceIp": "127.0.0.1/32"}
    run_as(team.user("remote", everything, deny("s3:*", "*", Condition={"IpAddress": here})).s3.credentials, PARTIAL)
    team.admin("user", "enable", "gus")
    run_as(team.user("chief", {**everything, "Condition": {"IpAddress": here}}).s3.credentials, 0)
    check("together with ann" in team.admin("user", "handover", "gus", "--to", "chief", "--dry-run"), "the earlier successor")


def crashes(team):
    links, interrupted = [team.link() for _ in range(150)], 0
    team.admin("user", "disable", "gus")

    def creators():
        listed = DiskApi.of(team.server, team.root).disk("home-gus").pages("links", "links")
        check_equal(sorted(each["id"] for each in listed), sorted(each.link["id"] for each in links), "the listed links")
        return [each["creator"] for each in listed]

    while interrupted < 4 and (passed := creators().count("ann")) < len(links):
        command = threading.Thread(target=lambda: team.command(*HAND_OVER, "--yes", code=None))
        command.start()
        wait_until(lambda: alive(links[passed])[0], 60, "a link passes", step=0)
        team.server.kill()
        command.join()
        team.server.start()
        interrupted += "gus" in creators()
    check(interrupted, "no crash came during the handover")
    team.hand_over()
    check(set(creators()) == {"ann"} and all(alive(*links)), "the links after the repeat")
    check_equal(team.hand_over(), {"home home-gus/": "done"}, "one more repeat")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for case in (whole_story, ended_links_stay_ended, visitors_gain_nothing, wrong_successor, last_manager_by_group,
                     policies_after_departure, corrections, to_each_other, in_the_trash, refusals, crashes):
            say(case.__name__)
            case(Team(server, case.__name__.replace("_", "-")))


if __name__ == "__main__":
    run_test(body)
