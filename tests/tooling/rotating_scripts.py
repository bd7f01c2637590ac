"""tools/test --more runs the share that is due whatever else happens, then the scripts that a change concerns and the others
while there is time, and names the rest. .ci/run reports the failures of all its stages."""

import re
import sys
import time

from checkout import Checkout
from outcome import check, check_equal, run_test, say
from sources import CHECKOUT

sys.path.append(str(CHECKOUT / "tools"))
from rotation import SHARES, share_of
from run_in_time import Schedule, Test

PROJECT = """
add_executable(gabion IMPORTED GLOBAL)
set_target_properties(gabion PROPERTIES IMPORTED_LOCATION /bin/true)
add_custom_target(ci_tests)
enable_testing()
add_subdirectory(tests)
"""
PROGRAM = """
include(scripts.cmake)
add_executable(model_sim EXCLUDE_FROM_ALL sim/swift/model.cc)
add_test(NAME model_sim COMMAND model_sim)
set_tests_properties(model_sim PROPERTIES LABELS "sim;medium;source=sim/swift/model.cc")
"""
FEATURES = "common fault\ngateway/swift swift\nweb web\nweb/src/upload web.uploads\n"
FAULTS = [f"fault.plain{number}" for number in range(8)]
FILES = {"integration.swift_one": "integration/swift/swift_one.py", "integration.swift_two": "integration/swift/swift_two.py",
         "integration.s3_one": "integration/s3/s3_one.py", "web.uploads": "web/uploads.py", "web.pages": "web/pages.py",
         "web.tables": "web/tables.py", **{name: "fault/plain.py" for name in FAULTS}}
HOUR = 3600


class Project(Checkout):
    def __init__(self, directory):
        super().__init__(directory, PROJECT)
        self.write("tools/setup", "#!/bin/sh\n")
        self.write("tests/CMakeLists.txt", "include(scripts.cmake)\n")
        self.write("tests/features.txt", FEATURES)
        for name in (*FILES.values(), "fault/always.py", "integration/s3/s3_steps.py", "web/shared.mjs"):
            self.write(f"tests/{name}", "")
        self.write("tests/integration/s3/s3_one.py", "import s3_steps\n")
        self.write("tests/web/pages.py", '# run_script(server, "visit")\n')
        self.write("tests/web/visit.mjs", 'import "./shared.mjs";\n')
        self.list_scripts()
        self.commit(0)
        self.run("tools/build", "release", "ci_tests")

    def list_scripts(self, **seconds):
        rows = [f"{name} {'slow' if name in FAULTS else 'medium'} {seconds.get(name.partition('.')[2], 1)} {path}\n"
                for name, path in FILES.items()]
        self.write("tests/scripts.txt", "".join(["fault.always ci 1\nfault.outside full - fault/always.py\n", *rows]))

    def change(self, name):
        path = self.root / name
        self.write(name, (path.read_text() if path.exists() else "") + "\n")

    def more(self, seconds_left=None, **options):
        """The rotating scripts that started, in their order and each with its reason."""
        if seconds_left is not None:
            options["GABION_DEADLINE"] = str(int(time.time()) + seconds_left)
        output = self.run("tools/test", "--more", **options)
        first, *started = re.findall(r"Start (\w+\.\w+) \(([a-z ]+)\)", output)
        check_equal(first, ("fault.always", "always"), "the first test")
        left_out = " ".join(re.findall(r"Left out, [a-z ]+ \(\d+\):((?: \w+\.\w+)+)", output)).split()
        check_equal(sorted([*dict(started), *left_out]), sorted(FILES), "the scripts that started or were left out")
        failed = int(options.get("fails", 0))
        counts = f"{1 + len(started) - failed} passed, {failed} failed, 0 skipped, {len(left_out)} left out"
        check(counts in output, f"the summary does not say {counts}: {output}")
        return dict(started)

    def due(self, **variables):
        """As more() without a deadline, but quicker, since it does not configure."""
        reports = self.root / "build"
        output = self.run(sys.executable, "-B", "tools/run_in_time.py", "release", "6", str(reports), "ci", **variables)
        return re.findall(r"Start (\S+) \(due\)", output)


def guarantee(project):
    reached = []
    for _ in range(SHARES):
        project.commit(4)
        reached += project.due()
    check_equal(sorted(reached), sorted(FILES), f"the scripts of {SHARES} landings")

    def share():
        return project.run(sys.executable, "-Bc", "import rotation; print(rotation.due_shares())", PYTHONPATH="tools")

    before = share()
    project.commit(2)
    check_equal(share(), before, "the share after another commit of the same landing")
    project.commit(2)
    check(share() != before, "a landing lasts more than three hours")
    check_equal(sorted(project.due(GABION_SHARE="all")), sorted(FILES), "all shares")
    check("web.pages" in project.due(GABION_SHARE=str(share_of("web.pages") + 5 * SHARES)), "a large number is not a share")
    project.run("tools/test", "--more", fails=True, says=["must be a positive number"], GABION_SHARE="0")


def order(project):
    project.change("tests/web/tables.py")  # too long ago
    project.commit(4)
    project.change("tests/integration/s3/s3_steps.py")
    project.change("common/text.cc")
    project.commit(4)
    project.change("gateway/swift/bulk.cc")
    project.commit(4)
    project.change("tests/web/shared.mjs")
    project.change("web/src/upload/queue.ts")
    started = project.more(HOUR, GABION_SHARE="none")
    check_equal(list(started), ["integration.s3_one", "web.pages", "web.uploads", "integration.swift_one",
                                "integration.swift_two", *FAULTS, "web.tables"], "the order")
    check_equal([started[name] for name in ("web.pages", "web.uploads", "web.tables")],
                ["changed", "of a changed feature", "in rotation"], "the reasons")

    project.commit(0)
    started = list(project.more(HOUR, GABION_SHARE="5", GABION_BASE="HEAD"))
    ages = [(5 - share_of(name)) % SHARES for name in started]
    check_equal(ages, sorted(ages), "without a change, how long ago each script's share was due")


def deadline(project):
    share = share_of("web.tables")
    due = {name: "due" for name in FILES if share_of(name) == share}
    check_equal(project.more(GABION_SHARE=str(share)), due, "without a deadline")
    check_equal(project.more(-60, GABION_SHARE=str(share)), due, "after the deadline")
    check_equal(project.more(-HOUR, GABION_SHARE=str(share), says=["Left out, due"]), {}, "long after the deadline")

    project.list_scripts(pages=HOUR)
    project.write("tests/web/uploads.py", "import sys\nsys.exit('an object is lost')\n")
    started = project.more(600, GABION_SHARE="none", fails=True, says=["Left out, changed (1): web.pages", "an object is lost"])
    check_equal(set(FILES) - set(started), {"web.pages"}, "the scripts that do not fit")

    project.write("tests/web/uploads.py", "import os, time\ntime.sleep(int(os.environ['GABION_DEADLINE']) + 1 - time.time())\n")
    check("web.uploads" in project.more(20, GABION_SHARE="none"), "the script that outlasts the deadline did not start")


def programs(project):
    """A rotating C++ test is built when its turn comes, and clang-tidy's folders follow the same changes and shares."""
    project.write("tests/CMakeLists.txt", PROGRAM)
    project.write("tests/sim/swift/model.cc", "int main() {}\n")
    project.write("tests/sim/swift/model.h", "")
    for _ in range(3):
        project.commit(4)
    output = project.run("tools/test", "--more", GABION_SHARE="none", says=["model_sim"])
    check("Start model_sim" not in output and not list(project.root.glob("build/**/model_sim")), "it was built out of turn")
    later = {"GABION_SHARE": "none", "GABION_DEADLINE": str(int(time.time()) + HOUR)}
    project.write("tests/web/uploads.py", "")
    project.change("gateway/swift/bulk.cc")
    project.run("tools/test", "--more", says=["Start model_sim (of a changed feature)"], **later)
    project.write("tests/sim/swift/model.cc", "int main() { return missing; }\n")
    says = ["Start model_sim (changed)", "undeclared identifier", "Failed: model_sim"]
    project.run("tools/test", "--more", fails=True, says=says, **later)

    def chosen(share):
        code = "import rotation; print(*rotation.changed_or_due(['gateway/swift/other.cc', 'ring/ring.cc']))"
        return project.run(sys.executable, "-Bc", code, PYTHONPATH="tools", GABION_SHARE=share).split()

    check_equal(chosen("none"), ["gateway/swift/other.cc"], "the files in changed folders")
    check_equal(chosen(str(share_of("ring"))), ["gateway/swift/other.cc", "ring/ring.cc"], "the files with a folder that is due")


def slots_and_locks(_):
    def starts(*tests):
        """In simulated time, in which each test takes twice its listed seconds."""
        schedule, now, times = Schedule(tests, 3), 0, {}
        while True:
            while test := schedule.start_next(now):
                times[test.name] = now
            if not schedule.running:
                return times
            now, _, test = min((start + 2 * test.seconds, test.name, test) for test, start in schedule.running.items())
            schedule.finish(test, now)

    def test(name, seconds, slots=1, lock="", **more):
        return Test(name, [], set(), set(lock), slots, seconds, **more)

    check_equal(starts(test("a", 10, lock="x"), test("b", 10, lock="x"), test("c", 10)), {"a": 0, "b": 20, "c": 0}, "with a lock")
    check_equal(starts(test("a", 10), test("b", 20), test("pair", 10, 2), test("c", 10)), {"a": 0, "b": 0, "pair": 20, "c": 40},
                "with a test that takes two slots")
    check_equal(starts(test("a", 10), test("alone", 5, 3), test("long", 30), test("short", 5)),
                {"a": 0, "short": 0, "alone": 20, "long": 30}, "with a test that runs alone")
    check_equal(starts(test("a", 10), test("alone", 5, 3, latest_end=25), test("long", 30)), {"a": 0, "long": 0},
                "with one that cannot run alone in time")


def stages(project):
    project.copy(".ci/run")

    def run(code, **expected):
        project.write("tools/test", f'#!/bin/sh\necho "ran [$*] $GABION_DEADLINE"\n[ $# != 0 ] || exit {code}\n')
        return project.run(".ci/run", **expected)

    output = run(0, says=["s passed tools/test --more"])
    seconds_left = int(re.search(r"\[--more\] (\d+)", output)[1]) - time.time()
    check(65 * 60 < seconds_left <= 70 * 60, f"the deadline is in {seconds_left} s")
    run(1, fails=True, says=["s FAILED tools/test", "ran [--tidy]", "ran [--sanitizers]", "s passed tools/test --more"])
    check("ran [--" not in run(2, fails=True, says=["s FAILED tools/test"]), "a stage ran after a failed build")


def last_output(project):
    """A test of the first stage fails after much output. The end of the whole run has the last lines, and the reason."""
    project.write("tests/CMakeLists.txt", "include(scripts.cmake)\n")
    project.write("tests/fault/always.py", "import sys\nprint('early\\n' * 100_000, 'late ' * 1000)\nsys.exit('FAILED: wrong')\n")
    project.copy("tools/test")
    (project.root / "tools/test").rename(project.root / "tools/real")
    project.write("tools/test", '#!/bin/sh\n[ $# != 0 ] || GABION_SHARE=none exec tools/real --more\necho "ran [$*]"\n')
    end = project.run(".ci/run", fails=True).partition("ran [--more]")[2]
    wanted = "The last output of fault.always (early )+(late )+FAILED: wrong Failed: fault.always: wrong === CI took"
    check(re.search(wanted, end) and len(end) < 1000, f"the run ends with: {end[-2000:]}")


def body(directory):
    project = Project(directory)
    for case in (slots_and_locks, guarantee, order, deadline, programs, stages, last_output):
        say(case.__name__)
        case(project)


if __name__ == "__main__":
    run_test(body)
