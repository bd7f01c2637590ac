"""People in OpenLDAP: their names, choosing them early, binding local users, many leavers, and mistakes that are corrected."""

import sys

from company import deny, policy
from disk_api import failure
from link_visitor import death_of, new_link
from outcome import check, check_equal, run_test, say, wait_until
from people import ACCEPTED, REJECTED, Office, home, works
from server import Server
from slapd import Slapd, group_dn, password_of, user_dn

LOCAL = "Local-password-1"


def device(office, name):
    return office.device(name, password_of(name))


def user_id(office, name):
    return office.json("user", "show", name)["id"]


def lock(ldap, *names):
    for name in names:
        ldap.replace(user_dn(name), "pwdAccountLockedTime", "000001010000Z")


def names(office, ldap):
    ldap.add_person("wei", "张伟")
    ldap.add_users("o'brien@example.com", "o_brien@example.com", "李娜")
    ldap.add_group("Sales Team", user_dn("wei"))
    office.command("ldap", "set", *ldap.settings(group=group_dn("Sales Team") + "=sales"))
    devices = [device(office, name) for name in ("wei", "o'brien@example.com", "o_brien@example.com", "李娜")]
    check_equal(len({home(each).name for each in devices}), 4, "different homes")
    check_equal([office.offered(text) for text in ("伟", "o'b", "娜", "Team")],
                [{"wei": "张伟"}, {"o_brien@example.com": "o'brien@example.com"}, {"user": "李娜"}, {"sales": "Sales Team"}], "names")
    office.command("user", "rename", "o_brien@example.com", "obrien")
    ldap.replace(user_dn("wei"), "displayName", "Wei Zhang")
    check("wei\tname\tWei Zhang\n" in office.command("ldap", "sync").stdout, "the new name is not reported")
    check_equal((office.offered("wei"), office.json("ldap", "sync")["items"]), ({"wei": "Wei Zhang"}, []), "after the change")


def newcomers(office, ldap):
    for name in ("nia", "ned", "nora", "nils"):
        ldap.add_person(name, f"{name.title()} Newman")
    lock(ldap, "ned")
    ann = office.browser("ann", password_of("ann"))
    check_equal([sorted(office.offered(text)) for text in ("newm", "n*s", "n)(uid=*")], [["nia", "nils", "nora"], [], []], "suggestions")
    team = office.api.create("team")
    team.share("editor", user="ann")
    for name in ("nia", "nobody"):
        check_equal(ann.send("PUT", "disk/team/members", {"user": name, "role": "reader"}).status, 403, "sharing by an editor")
    check_equal(failure(team.call("PUT", "members", {"user": "ned", "role": "reader"})), (404, "NoSuchMember"), "a disabled person")
    office.refuses("without an invitation", "user", "invite", "nils")
    check_equal(list(office.states()), ["ann"], "the users before anybody is chosen")
    team.put("plan", b"1")
    team.share("reader", user="nia")
    office.command("disk", "share", "team", "--user", "nora", "--role", "reader")
    check_equal([device(office, name).disk("team").read("plan") for name in ("nia", "nora")], [b"1"] * 2, "at the first sign-in")

    left = home(device(office, "nia"))
    left.put("notes", b"2")
    ldap.delete(user_dn("nia"))
    office.command("ldap", "sync")
    check_equal(office.offered("nia"), {}, "somebody who has left")
    ldap.add_person("nia", "Nia Second")
    check_equal(office.offered("nia"), {"ldap:nia": "Nia Second"}, "a namesake")
    check_equal(failure(team.call("PUT", "members", {"user": "nia", "role": "editor"})), (409, "MemberDeparted"), "the leaver's name")
    office.api.create("welcome").share("reader", user="ldap:nia")
    check_equal([disk["name"] for disk in device(office, "nia").disks() if not disk["home"]], ["welcome"], "the namesake's disks")
    ldap.add_users("heir")
    office.command("user", "handover", user_id(office, "nia"), "--to=heir", "--yes")
    check_equal(device(office, "heir").disk(left.name).read("notes"), b"2", "a successor who had not signed in")
    ldap.stop()
    check_equal(office.offered("newm"), {"nora": "Nora Newman"}, "suggestions during an outage")
    check_equal(team.call("PUT", "members", {"user": "nils", "role": "reader"}).status, 503, "choosing during an outage")
    ldap.start()


def binding(office, ldap):
    ldap.add_users("bea", "robert")
    for name in ("bea", "bob"):
        office.user(name)
        office.set_password(name, LOCAL)
        home(office.device(name, LOCAL)).put("diary", name.encode())
    laptop, browser = office.device("bea", LOCAL), office.browser("bea", LOCAL)
    link = new_link(office.server, home(laptop), "diary")
    office.refuses("user bind bea", "ldap", "check", "bea")
    for text, *arguments in (("no entry", "bob"), ("hides", "bob", "--ldap=bea"), ("no user", "robert"), ("1 to 256", "bob", "--ldap", " "),
                             ("no OpenID provider", "bob", "--openid=bob@example.com")):
        office.refuses(text, "user", "bind", *arguments)
    office.command("user", "bind", "bea")
    check_equal((home(device(office, "bea")).read("diary"), death_of(home(laptop), link)), (b"bea", None), "files, device and link")
    check_equal((office.attempt("bea", LOCAL), browser.session()), (REJECTED, None), "the former password and its session")

    second = device(office, "robert")
    office.refuses("--replace", "user", "bind", "bob", "--ldap=robert")
    check_equal(office.json("user", "bind", "bob", "--ldap=robert", "--replace")["replaced"], "robert", "the second user")
    check_equal((home(device(office, "robert")).read("diary"), works(second)), (b"bob", False), "after the replacement")
    browser = office.browser("robert", password_of("robert"))
    office.command("user", "bind", "bob", "--local")
    office.set_password("bob", LOCAL)
    check_equal((office.attempt("bob", LOCAL), browser.session()), (ACCEPTED, None), "a local user again")


def entry_made_again(office, ldap):
    ldap.add_users("eva")
    laptop = device(office, "eva")
    home(laptop).put("offer", b"1")
    link = new_link(office.server, home(laptop), "offer")
    ldap.delete(user_dn("eva"))
    office.command("ldap", "sync")
    ldap.add_users("eva")
    check_equal((works(laptop), home(device(office, "eva")).contents()), (False, {}), "with a new id")
    office.refuses("user bind eva", "ldap", "sync")
    advice = office.command("user", "bind", "eva", "--replace").stderr.split("`")[1].split()
    office.command(*advice[2:-2], "--yes")
    office.command("ldap", "sync")
    check_equal((home(device(office, "eva")).read("offer"), death_of(home(laptop), link)), (b"1", None), "after the advice")


def wrong_groups(office, ldap):
    ldap.add_users("max")
    ldap.add_group("staff", user_dn("ann"))
    ldap.add_group("interns", user_dn("max"))

    def apply(*groups, **more):
        office.command("ldap", "set", *ldap.settings(*groups, **more))
        office.command("ldap", "sync", "--yes")

    apply("staff")
    ann = device(office, "ann")
    device(office, "max")
    office.admin("group", "create", "board")
    office.admin("group", "add", "board", "ann")
    links = {}
    for group in ("staff", "board"):
        office.api.create(group).share("manager", group=group)
        ann.disk(group).put("offer", b"1")
        links[group] = new_link(office.server, ann.disk(group), "offer")

    def empty_group():
        ldap.replace(group_dn("staff"), "member", user_dn("nobody"))
        apply("staff")

    for harmed, mistake in (("staff", empty_group), ("staff", apply), ("staff", lambda: apply(group=group_dn("interns") + "=staff")),
                            ("board", lambda: apply("staff", group=group_dn("interns") + "=board")),
                            ("board", lambda: apply("staff", user_filter="(&(uid=%s)(uid=max))"))):
        mistake()
        check(death_of(office.api.disk(harmed), links[harmed]), "a link outlasts its creator's rights")
        ldap.replace(group_dn("staff"), "member", user_dn("ann"))
        apply("staff")
        check_equal([death_of(ann.disk(group), link) for group, link in links.items()], [None, None], "links after the correction")
        check_equal((office.groups("ann"), office.groups("max"), office.offered("board")), (["board", "staff"], [], {"board": None}), "groups")
    office.iam("RemoveUserFromGroup", GroupName="board", UserName="ann")
    apply(group=group_dn("staff") + "=board")
    check_equal(death_of(ann.disk("board"), links["board"]), "creator_removed", "a link that an administrator has ended")


def name_of_renamed_colleague(office, ldap):
    ldap.add_person("una", "Una First")
    first, team = device(office, "una"), office.api.create("team")
    ldap.change(f"dn: {user_dn('una')}\nchangetype: modrdn\nnewrdn: uid=una.new\ndeleteoldrdn: 1")
    ldap.add_person("una", "Una Second")
    check_equal([office.offered(text) for text in ("una.new", "Una Sec")], [{"una": "Una First"}, {"ldap:una": "Una Second"}], "offers")
    check_equal(len(team.must("GET", "people", q="una")["people"]), 2, "the offers for the common name")
    office.refuses("belongs to uid=una.new", "user", "bind", "una")
    team.share("reader", user="ldap:una")
    check_equal([len(each.disks()) for each in (first, device(office, "una"))], [1, 2], "the disks of the two")


def handover_among_namesakes(office, ldap):
    ldap.add_users("jo")
    first, ann = device(office, "jo"), device(office, "ann")
    ldap.change(f"dn: {user_dn('jo')}\nchangetype: modrdn\nnewrdn: uid=joan\ndeleteoldrdn: 1")
    ldap.add_users("jo")

    def asks_for_id(user):
        for leaver, successor in (("jo", "ann"), ("ann", "JO")):
            refused = office.command("user", "handover", leaver, "--to", successor, "--yes", code=6)
            check(user_id(office, user) in refused.stderr, f"{user} is not offered: {refused}")
        for command in (("policy", "attach", "AdministratorAccess", "--user"), ("key", "create"), ("user", "disable"),
                        ("policy", "test", "--action=s3:GetObject", "--resource=*", "--user"),
                        ("disk", "share", home(ann).name, "--role=reader", "--user")):
            office.refuses(user_id(office, user), *command, "jo")

    asks_for_id("jo")
    second = device(office, "jo")
    asks_for_id("jo-2")
    ldap.stop()
    asks_for_id("jo-2")
    ldap.start()
    check(all(map(works, (first, second, ann))), "a refused handover disabled somebody")
    office.command("user", "handover", "ann", "--to", user_id(office, "jo"), "--yes")
    check_equal([len(each.disks()) for each in (first, second)], [2, 1], "the disks after a handover to an id")
    office.refuses(user_id(office, "jo-2"), "user", "disable", "jo")
    office.command("user", "disable", user_id(office, "jo"))
    ldap.delete(user_dn("jo"))
    office.refuses(user_id(office, "jo-2"), "user", "handover", "jo", "--to", "ann", "--yes")
    check("only once" not in office.command("user", "passwd", "jo", code=None).stderr, "a note about a refused password")


def names_in_the_directory(office, ldap):
    ldap.add_users("uma", "d'arcy", "d_arcy")
    device(office, "uma")
    team = office.api.create("team")
    ldap.change(f"dn: {user_dn('uma')}\nchangetype: modrdn\nnewrdn: uid=uma.b\ndeleteoldrdn: 1")
    first = office.device("uma.b", password_of("uma"))
    team.share("reader", user="uma.b")
    team.must("DELETE", "members", user="uma.b")
    check_equal((office.json("user", "disable", "uma.b")["signsInAs"], works(first)), ("uma.b", False), "by the directory's name")
    check_equal(office.json("user", "handover", "uma.b", "--to", "ann", "--dry-run")["leaver"], "uma", "the leaver")
    ldap.delete(user_dn("uma.b"))
    ldap.add_users("uma.b")
    second, leaver = device(office, "uma.b"), user_id(office, "uma")
    for command in (("handover", "--to=ann", "--yes"), ("disable",), ("delete", "--yes")):
        office.refuses(leaver, "user", *command, "uma.b")
    office.command("user", "delete", leaver, "--yes")
    office.refuses(leaver, "user", "handover", "uma.b", "--to=ann", "--yes")
    check(works(second), "the namesake was taken for the leaver")
    ldap.add_users("uma")
    device(office, "uma")
    check_equal(office.json("user", "show", "uma")["name"], "uma-2", "the user of a deleted user's namesake")

    ldap.add_users("ivo")
    office.command("user", "disable", "ivo")
    check(office.attempt("ivo", password_of("ivo")) != ACCEPTED, "somebody who was disabled before the first sign-in")
    check("as a new user" in office.command("user", "delete", "ivo", "--yes").stderr, "no note that the person can return")

    team.share("reader", user="d'arcy")
    office.refuses("ldap:d_arcy", "disk", "share", "team", "--user", "d_arcy", "--role", "editor")
    team.share("editor", user="ldap:d_arcy")
    check_equal(failure(team.call("DELETE", "members", user="d_arcy")), (400, "InvalidArgument"), "a name of two members")
    (offer,) = team.must("GET", "people", q="d'arcy")["people"]
    team.share("manager", user=offer["id"])
    roles = {each["name"]: each["role"] for each in team.must("GET", "members")["members"]}
    check_equal(roles, {"d_arcy": "manager", "d_arcy-2": "editor"}, "the members")


def changes_by_hand(office, ldap):
    ldap.add_users("hal")
    ldap.add_group("hr", user_dn("hal"))
    office.command("ldap", "set", *ldap.settings("hr"))
    hal, _ = device(office, "hal"), device(office, "ann")
    office.refuses(group_dn("hr"), "group", "remove", "hr", "hal")
    office.refuses(group_dn("hr"), "group", "add", "hr", "ann")
    office.command("user", "create", "robot")
    office.command("group", "add", "hr", "robot")
    ldap.delete(user_dn("hal"))
    office.command("ldap", "sync")
    office.refuses("bind --local", "user", "enable", "hal")
    office.command("group", "remove", "hr", "hal")
    check("user enable" in office.command("user", "bind", "--local", "hal").stderr, "no note that the user stays disabled")
    office.command("user", "enable", "hal")
    office.command("ldap", "sync")
    check(works(hal), "a user who was detached from the directory")


def wrong_binding(office, ldap):
    ldap.add_person("lee", "Lee Other")
    ldap.add_group("payroll", user_dn("lee"))
    ldap.add_group("crew", user_dn("ann"))
    office.command("ldap", "set", *ldap.settings("payroll", "crew"))
    lee = office.user("lee")
    office.command("group", "add", "crew", "lee")
    office.api.create("deck").share("editor", group="crew")
    link = new_link(office.server, lee.disk("deck"), "")
    for flags, wanted in (((), (["payroll"], "Lee Other")), (("--local",), (["crew"], None))):
        office.command("user", "bind", "lee", *flags)
        office.command("ldap", "sync")
        check_equal((office.groups("lee"), office.json("user", "show", "lee").get("displayName")), wanted, f"after bind {flags}")
    check_equal(death_of(lee.disk("deck"), link), None, "a link after the correction")


def renamed_group_with_deny(office, ldap):
    ldap.add_users("dan")
    for group in ("temps", "guests"):
        ldap.add_group(group, user_dn("dan"), user_dn("ann"))
    office.command("ldap", "set", *ldap.settings("temps", "guests"))
    denial = '{"Statement": {"Effect": "Deny", "Action": "s3:*", "Resource": "arn:aws:s3:::payroll/*"}}'
    office.command("policy", "put-inline", "limit", denial, "--group", "temps")
    device(office, "dan")
    device(office, "ann")
    office.refuses("Deny of the group temps", "ldap", "set", *ldap.settings("guests"))
    ldap.replace(group_dn("temps"), "member", user_dn("dan"))
    office.command("ldap", "sync")
    for group in ("temps", "guests"):
        ldap.change(f"dn: {group_dn(group)}\nchangetype: modrdn\nnewrdn: cn=new-{group}\ndeleteoldrdn: 1")
    device(office, "dan")
    office.command("ldap", "sync", code=8)
    check_equal([office.groups("dan"), office.groups("ann")], [["temps"], []], "the groups after both were renamed")
    ldap.add_users("tim")
    check_equal(office.attempt("tim", password_of("tim"))[0], 503, "a first sign-in while the Deny's group is missing")
    office.refuses("has a Deny", "ldap", "sync")
    office.command("ldap", "set", *ldap.settings(group=group_dn("new-temps") + "=temps"))
    check(works(device(office, "tim")), "a first sign-in after the correction")
    office.refuses("Deny of the group temps", "user", "bind", "dan", "--local")
    for command in ("user disable", "group remove temps", "user bind --local", "group add temps", "user enable"):
        office.command(*command.split(), "dan")
    check_equal(office.groups("dan"), ["temps"], "the groups of a user who was detached as advised")
    ldap.add_users("kay", "rex")
    for name in ("kay", "old"):
        office.command("user", "create", name)
    office.command("group", "add", "temps", "kay")
    device(office, "rex")
    office.command("policy", "put-inline", "limit", denial, "--user", "rex")
    for origin, name, *flags in (("group temps", "kay"), ("user rex", "old", "--ldap=rex", "--replace")):
        office.refuses(f"Deny of the {origin}", "user", "bind", name, *flags)
        office.command("policy", "put-inline", "limit", denial, "--user", name)
        office.command("user", "bind", name, *flags)

    ldap.add_users("sam")
    device(office, "sam")
    office.command("user", "create", "senior")
    office.api.create("pay")

    def deny_in_bucket(*users):
        text = policy(deny("s3:*", "pay/*", Principal={"AWS": [f"arn:aws:iam::{office.name}:user/{each}" for each in users]}))
        check(office.api.s3.request("PUT", "/pay", [("policy", "")], body=text.encode()).ok, "the bucket policy")

    office.iam("TagUser", UserName="sam", **{"Tags.member.1.Key": "kind", "Tags.member.1.Value": "temp"})
    for condition in ({"StringLike": {"aws:username": "sa*"}, "Bool": {"aws:SecureTransport": "false"}},
                      {"StringEquals": {"aws:PrincipalTag/kind": "temp"}}, {"StringEquals": {"s3:prefix": "${aws:username}"}}):
        for user in ("sam", "senior"):
            office.command("policy", "put-inline", "same", policy(deny("s3:*", "*", Condition=condition)), "--user", user)
        office.refuses("(policy same) could end", "user", "bind", "senior", "--ldap=sam", "--replace")
    office.command("policy", "delete-inline", "same", "--user", "sam")
    deny_in_bucket("sam")
    office.command("user", "create", "principal")
    office.refuses("Deny of the bucket pay", "user", "bind", "principal", "--ldap=sam", "--replace")
    office.refuses("Deny of the bucket pay", "user", "bind", "senior", "--ldap=sam", "--replace")
    deny_in_bucket("sam", "senior")
    office.command("user", "bind", "senior", "--ldap=sam", "--replace")

    ldap.add_users("wil")
    office.command("user", "create", "william")
    text = policy(deny("s3:*", "pay/*", Principal="*", Condition={"StringEquals": {"aws:username": "wil"}}))
    check(office.api.s3.request("PUT", "/pay", [("policy", "")], body=text.encode()).ok, "a Deny before the first sign-in")
    office.refuses("Deny on the name wil", "user", "bind", "william", "--ldap=wil")
    office.command("user", "rename", "william", "wil")
    office.command("user", "bind", "wil")
    ldap.add_users("william")  # a first sign-in would not get this name, which a user has had
    office.command("user", "create", "bill")
    text = text.replace('"wil"', '"william-2"')
    check(office.api.s3.request("PUT", "/pay", [("policy", "")], body=text.encode()).ok, "a Deny on the numbered name")
    office.refuses("Deny on the name william-2", "user", "bind", "bill", "--ldap=william")


def mapping_of_group_with_deny(office, ldap):
    device(office, "ann")
    ldap.add_group("nohr", user_dn("nobody"))
    office.command("group", "create", "nohr")
    office.command("group", "add", "nohr", "ann")
    office.command("policy", "put-inline", "limit", policy(deny("s3:*", "hr/*")), "--group", "nohr")
    office.refuses("Deny of the group nohr", "ldap", "set", *ldap.settings("nohr"))
    office.command("policy", "create", "limit", policy(deny("s3:*", "hr/*")))
    office.command("policy", "attach", "limit", "--group", "nohr")
    office.command("policy", "delete-inline", "limit", "--group", "nohr")
    office.refuses("Deny of the group nohr", "ldap", "set", *ldap.settings("nohr"))
    ldap.replace(group_dn("nohr"), "member", user_dn("ann"))
    office.command("ldap", "set", *ldap.settings("nohr"))


def return_after_handover(office, ldap):
    ldap.add_users("kim")
    kim = device(office, "kim")
    lock(ldap, "kim")
    office.command("ldap", "sync")
    office.command("user", "handover", "kim", "--to", "ann", "--yes")
    ldap.replace(user_dn("kim"), "pwdAccountLockedTime")
    office.command("ldap", "sync")
    check(not works(kim), "the directory enabled somebody who was handed over")


def leavers(office, ldap):
    people = [f"leaver{number}" for number in range(12)]
    ldap.add_users(*people)
    devices = [device(office, name) for name in people]
    ldap.delete(*map(user_dn, people[:2]))
    lock(ldap, *people[2:8])
    office.command("ldap", "sync")
    check_equal(list(map(works, devices)), [False] * 8 + [True] * 4, "two deleted and six disabled")
    office.command("ldap", "set", *ldap.settings(user_filter="(&(uid=%s)(!(pwdAccountLockedTime=*)))"))
    lock(ldap, *people[8:11])
    office.command("ldap", "sync")
    check_equal(list(map(works, devices[8:])), [False] * 3 + [True], "disabled people whom the filter hides")
    for is_locked in (True, False):  # the first pass on a node could explain one of these, but not both
        ldap.replace(user_dn(people[-1]), "pwdAccountLockedTime", *["000001010000Z"] * is_locked)
        wait_until(lambda locked=is_locked: works(devices[-1]) != locked, 200, "a change between synchronizations", step=0.5)


def body(directory):
    ldap = Slapd(directory / "slapd")
    ldap.add_users("ann")
    with Server(directory / "server", drives=1) as server:
        for case in (names, newcomers, binding, entry_made_again, wrong_groups, name_of_renamed_colleague, changes_by_hand,
                     handover_among_namesakes, wrong_binding, renamed_group_with_deny, return_after_handover,
                     mapping_of_group_with_deny, names_in_the_directory, leavers):
            if case.__name__ in (sys.argv[1:] or [case.__name__]):
                say(case.__name__)
                office = Office(server, case.__name__.replace("_", "-"))
                office.command("ldap", "set", *ldap.settings())
                case(office, ldap)


if __name__ == "__main__":
    run_test(body)
