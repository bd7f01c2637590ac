"""The part of access_model.py in which people join, change groups and names, leave and are handed over. The model knows persons,
not names. After each step, it is compared with what every person and link can read, and with the policy tester."""

import copy
import json
import re
from dataclasses import dataclass, field

from access_world import NothingToDo, policy
from disk_api import DiskApi
from disk_tenant import allow, succeeds
from link_visitor import Visitor, new_link
from outcome import check_equal
from people import Office, home
from s3 import Credentials, xml_text
from swift_api import Account

NAMES, GROUPS = ("ann", "bob", "gus", "wei"), ("sales", "legal")
ROLES = (None, "reader", "editor", "manager")
READER, EDITOR, MANAGER = 1, 2, 3


@dataclass(eq=False)
class Person:
    name: str
    id: str
    api: DiskApi
    state: str = "enabled"
    groups: set = field(default_factory=set)
    last_groups: set = field(default_factory=set)  # while it was enabled


@dataclass
class Link:
    visitor: Visitor
    creator: Person
    disk: str
    has_ended: bool = False
    would_have_ended: bool = False  # also had the creator kept its last groups
    past: list = field(default_factory=list)  # the link as each former creator would have it

    def stages(self):
        return [*self.past, self]

    def place_of(self, person):
        return max((place for place, stage in enumerate(self.stages()) if stage.creator is person), default=None)

    def is_due(self, leaver, successor):
        """Whether a handover should pass it on. A repeat does not, and a correction may revive it."""
        place = self.place_of(leaver)
        if place is None or self.creator is successor:
            return False
        own, *later = self.stages()[place:]
        return not (later and later[0].creator is successor) and not (own.would_have_ended and self.would_have_ended)


class Staff:
    def __init__(self, server, name, rng):
        self.office, self.rng = Office(server, name), rng
        self.s3, self.swift = self.office.api.s3, Account.of(server, self.office.root)
        self.people, self.links, self.homes = [], [], {}
        self.members = {"one": {}, "two": {}}  # the roles of persons and groups
        self.effects, self.acl = set(), {}  # pairs of a person and an effect; the person of each entry
        for disk in self.members:
            self.office.api.create(disk).put("file", b"x")
        for group in GROUPS:
            self.office.iam("CreateGroup", GroupName=group)
        self.swift.must("PUT", "bucket")
        self.swift.must("PUT", "bucket/file", body=b"x")

    def choose(self, items):
        if not (items := list(items)):
            raise NothingToDo
        return self.rng.choice(items)

    def those(self, *states):
        return [person for person in self.people if person.state in states]

    def free_name(self):
        return self.choose(name for name in NAMES if all(each.name != name for each in self.those("enabled", "disabled")))

    def arn(self, person):
        return f"arn:aws:iam::{self.office.name}:user/{person.name}"

    def role(self, person, disk, groups=None):
        holders = [person, *(person.groups if groups is None else groups)]
        return MANAGER if self.homes.get(disk) is person else max(self.members[disk].get(each, 0) for each in holders)

    def join(self):
        name = self.free_name()
        user, key = (self.office.iam(action, UserName=name).body for action in ("CreateUser", "CreateAccessKey"))
        api = DiskApi.of(self.office.server, Credentials(xml_text(key, "AccessKeyId"), xml_text(key, "SecretAccessKey")))
        self.people.append(Person(name, xml_text(user, "UserId"), api))
        own = home(api)
        own.put("file", b"x")
        self.members[own.name], self.homes[own.name] = {}, self.people[-1]

    def rename(self):
        person, name = self.choose(self.those("enabled", "disabled")), self.free_name()
        self.office.iam("UpdateUser", UserName=person.name, NewUserName=name)
        person.name = name

    def toggle(self):
        person = self.choose(self.those("enabled") + self.those("disabled") * 3)
        person.state = "enabled" if person.state == "disabled" else "disabled"
        self.office.iam("UpdateUser", UserName=person.name, Status="Active" if person.state == "enabled" else "Inactive")

    def delete(self):
        person = self.choose(self.those("enabled") + self.those("disabled") * 3)
        self.office.admin("user", "delete", person.name, "--yes")
        person.state = "deleted"

    def change_group(self):
        person, group = self.choose(self.those("enabled", "disabled")), self.choose(GROUPS)
        person.groups ^= {group}
        action = "AddUserToGroup" if group in person.groups else "RemoveUserFromGroup"
        self.office.iam(action, UserName=person.name, GroupName=group)

    def share(self):
        disk, role = self.choose([*self.members, *["one", "two"] * 3]), self.rng.randint(READER, MANAGER)
        holder = self.choose(each for each in [*self.those("enabled", "disabled"), *GROUPS] if each != self.homes.get(disk))
        named = {"group": holder} if holder in GROUPS else {"user": holder.name}
        is_shared = self.office.api.disk(disk).call("PUT", "members", {**named, "role": ROLES[role]}).ok
        check_equal(is_shared, holder not in self.those("disabled"), f"sharing with {named}")
        if is_shared:
            self.members[disk][holder] = role

    def unshare(self):
        disk, holder = self.choose((disk, holder) for disk, roles in self.members.items() for holder in roles)
        self.office.api.disk(disk).must("DELETE", "members", **({"group": holder} if holder in GROUPS else {"id": holder.id}))
        del self.members[disk][holder]

    def link(self):
        person, disk = self.choose((person, disk) for person in self.those("enabled") for disk in self.members
                                   if self.role(person, disk) >= EDITOR)
        self.links.append(Link(new_link(self.office.server, person.api.disk(disk), "file"), person, disk))

    def extend_policy(self):
        """As the console does: it reads the policy, and saves it with one more statement."""
        person, effect = self.choose(self.those("enabled")), self.choose(["Allow", "Allow", "Deny"])
        old = self.s3.request("GET", "/bucket", [("policy", "")])
        added = allow("s3:GetObject", "bucket/*", Effect=effect, Principal={"AWS": self.arn(person)})
        text = policy([*(json.loads(old.body)["Statement"] if old.ok else []), added])
        succeeds(self.s3.request("PUT", "/bucket", [("policy", "")], body=text.encode()))
        self.effects.add((person, effect))

    def change_acl(self):
        """An entry whose name nobody has waits for the next person of that name."""
        name = self.choose(NAMES)
        if name in self.acl:
            del self.acl[name]
        else:
            self.acl[name] = None
        self.swift.must("POST", "bucket", {"X-Container-Read": ",".join(f"{self.office.name}:{each}" for each in self.acl)})

    def hand_over(self):
        leaver = self.choose([*self.people, *(link.creator for link in self.links)])
        successor = self.choose(each for each in self.those("enabled") if each is not leaver)
        leaver.state = leaver.state.replace("enabled", "disabled")
        for disk, roles in self.members.items():
            others = [each for each in self.those("enabled")
                      if self.role(each, disk) == MANAGER and (each is not successor or each is self.homes.get(disk))]
            if self.homes.get(disk) is leaver or (self.role(leaver, disk, leaver.last_groups) == MANAGER and not others):
                roles[successor] = MANAGER
        wanted = [link for link in self.links if link.is_due(leaver, successor)]
        passing = [link for link in wanted if self.role(successor, link.disk) >= EDITOR]
        self.office.command("user", "handover", leaver.id, "--to", successor.name, "--yes", code=0 if passing == wanted else 8)
        for link in passing:
            link.past = [copy.copy(each) for each in link.stages()[:link.place_of(leaver) + 1]]
            link.creator, link.has_ended = successor, False

    def settle(self):
        for person in self.those("enabled", "disabled"):
            if person.state == "enabled":
                person.last_groups = set(person.groups)
            if self.acl.get(person.name, person) is None:
                self.acl[person.name] = person
        for link in (stage for each in self.links for stage in each.stages()):
            link.has_ended |= self.role(link.creator, link.disk) < EDITOR
            link.would_have_ended |= self.role(link.creator, link.disk, link.creator.last_groups) < EDITOR
            if link.creator.state == "enabled":
                link.would_have_ended = link.has_ended

    def compare(self, when):
        for person in self.those("enabled"):
            is_granted = (person, "Allow") in self.effects or person in self.acl.values()
            wanted = {"bucket": is_granted and (person, "Deny") not in self.effects}
            wanted |= {disk: self.role(person, disk) >= READER for disk in self.members}
            check_equal({each: person.api.s3.request("GET", f"/{each}/file").ok for each in wanted}, wanted,
                        f"what {person.name} reads {when}")
            asked = {f"ResourceArns.member.{n}": f"arn:aws:s3:::{each}/file" for n, each in enumerate(wanted, 1)}
            tested = self.office.iam("SimulatePrincipalPolicy", PolicySourceArn=self.arn(person), AsRequest="true",
                                     **{"ActionNames.member.1": "s3:GetObject"}, **asked)
            check_equal([each == b"allowed" for each in re.findall(rb"<EvalDecision>(\w+)", tested.body)], list(wanted.values()),
                        f"what the tester says of {person.name} {when}")
        check_equal([link.visitor.get("content").ok for link in self.links],
                    [link.creator.state == "enabled" and not link.has_ended for link in self.links], f"the links {when}")


WEIGHTS = {Staff.join: 4, Staff.rename: 2, Staff.toggle: 2, Staff.delete: 1.5, Staff.change_group: 3, Staff.share: 3,
           Staff.unshare: 1, Staff.link: 3, Staff.extend_policy: 1, Staff.change_acl: 1, Staff.hand_over: 2}


def play(server, name, rng, length):
    staff = Staff(server, name, rng)
    for count, step in enumerate(rng.choices(list(WEIGHTS), list(WEIGHTS.values()), k=length), 1):
        try:
            step(staff)
        except NothingToDo:
            continue
        staff.settle()
        staff.compare(f"in {name} after step {count}, {step.__name__}")
