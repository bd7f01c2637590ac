"""A release's cluster with three zones opens, and answers as that release did: after the first start, after `upgrade finish`,
and after a restart. record_zones.py describes the cluster. Arguments: archives; by default all.

Each step of STEPS takes the running cluster and the manifest. The recorded answers are compared after each. They hold no health,
class or placement, so a step may change those.
"""

import sys

from answers import check_answers
from drive_set import SECONDS, recordings, shift_for, unpack
from outcome import check, check_equal, run_test, say, wait_until
from payload import stream
from record_drives import CODED
from record_zones import ZONES, block_codes, standard_code, zoned_set
from released import LEVEL


def check_layout(drives, manifest):
    domains = [node["domain"] for node in drives.admin("node", "ls")["items"]]
    check_equal(domains, [[zone] for zone in ZONES], "the zones of the nodes")
    check_equal(block_codes(drives, manifest["codes"]), manifest["codes"], "the codes of the recorded objects")


def before_finish(drives, manifest):
    check_equal(drives.level(), LEVEL, "the level of drives that were only opened")
    check_equal(standard_code(drives), manifest["standard"], "the code of STANDARD")
    check_layout(drives, manifest)


def after_finish(drives, manifest):
    drives.finish_upgrade()
    check_layout(drives, manifest)


def write_and_restart(drives, manifest):
    root, data = manifest["keys"]["root"], stream(1, CODED)
    check(drives.client(root).create_bucket("new").ok, "a new bucket")
    response = drives.client(root).put("new", "file", data)
    check(response.ok, f"a write after the upgrade: {response}")
    drives.stop()
    drives.start()
    check_equal(drives.client(root, node=-1).get("new", "file").body, data, "the new object, read in another zone")


def scrub(drives, _manifest):
    drives.admin("scrub", "start", "--deep", f"--wait={SECONDS}")
    check_equal(drives.admin("repair", "lost")["items"], [], "the lost objects")


def advice_below_rule(drives):
    problems = drives.admin("cluster", "status")["problems"]
    return [problem["action"] for problem in problems if problem["code"] == "PROTECTION_BELOW_RULE"]


def take_advice(drives, manifest):
    """For a cluster from before the rule, whose codes are held. Only its voters move without a command."""
    wait_until(lambda: all("class set" in advice for advice in advice_below_rule(drives)), SECONDS, "the voters move", step=0.5)
    advice = advice_below_rule(drives)
    check("re-encode it: gabion admin class set STANDARD auto" in advice, f"health advises: {advice}")
    check_equal(standard_code(drives), manifest["standard"], "the code of STANDARD without a command")
    check_layout(drives, manifest)
    drives.admin("class", "set", "STANDARD", "auto", "--yes")


def follow_the_rule(drives, manifest):
    is_held = manifest["level"] < 5
    if is_held:
        take_advice(drives, manifest)

    def is_met():
        status = drives.admin("cluster", "status")
        return status["redundancy"]["rule"]["met"] and not status["jobs"] and not advice_below_rule(drives)

    wait_until(is_met, SECONDS, "the data survives a zone", step=0.5)
    check_equal(standard_code(drives), "6+3" if is_held else manifest["standard"], "the code of STANDARD")


STEPS = (before_finish, after_finish, write_and_restart, follow_the_rule, scrub)


def open_and_upgrade(archive, directory):
    manifest, name = unpack(archive, directory), f"{archive.parent.name}/{archive.name}"
    drives = zoned_set(directory, shift_for(manifest))
    drives.start()
    for step in STEPS:
        step(drives, manifest)
        check_answers(drives, manifest, f"{name}, {step.__name__}")
    drives.stop()
    say(f"{name}: {len(manifest['requests'])} answers are unchanged")


def body(directory):
    for number, archive in enumerate(recordings("zones-stopped.tar.xz", sys.argv[1:])):
        open_and_upgrade(archive, directory / str(number))


if __name__ == "__main__":
    run_test(body)
