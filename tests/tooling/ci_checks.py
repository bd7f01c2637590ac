"""What CI adds to the test command: warnings as errors, a share of the rotating scripts, coverage, and an archive."""

import re

from checkout import Checkout
from outcome import check, check_equal, run_test, say

PROJECT = """
include(cmake/profile.cmake)
add_executable(gabion ring/main.cc)
add_custom_target(quick_script_tools)
add_library(unit ring/unit.cc)
target_precompile_headers(unit PRIVATE <stdio.h>)
foreach(target quick_tests ci_tests)
  add_custom_target(${target} DEPENDS gabion)
endforeach()
enable_testing()
add_subdirectory(tests)
"""
KILLED = """#include <signal.h>
int never_called() {
  return 7;
}
int main() {
  raise(9);
}
"""
SLOW = [f"fault.slow{number}" for number in range(30)]
THIRD = [f"fault.third{number}" for number in range(6)]
ROTATING = sorted(SLOW + THIRD)


def warnings(checkout):
    build = ("tools/build", "release", "gabion")
    checkout.write("ring/main.cc", "int main() { 1 == 2; }\n")
    checkout.run(*build, says=["-Wunused-comparison"])
    for _ in range(2):  # although the object is up to date and in the cache, and again after a failure
        checkout.run(*build, fails=True, says=["-Wunused-comparison", "warnings as errors"], GABION_WARNINGS="errors")
    checkout.write("ring/main.cc", KILLED)
    checkout.run(*build, GABION_WARNINGS="errors")


def shares(checkout):
    def rotating_scripts_run(**variables):
        output = checkout.run("tools/test", "--more", **variables)
        run = set(re.findall(r"Start +\d+: (\S+)", output))
        check_equal(run - set(ROTATING), {"fault.always"}, "the other scripts of a run")
        announced = re.search(r"GABION_SHARE=(\w+) takes \d+ of the 36 rotating scripts:((?: fault\.\w+)*)", output)
        check_equal(set(announced[2].split()), run & set(ROTATING), "the printed choice")
        return announced[1], sorted(run & set(ROTATING))

    number, chosen = rotating_scripts_run()
    check_equal(rotating_scripts_run(GABION_SHARE=number), (number, chosen), "the share that the printed number repeats")
    check_equal([rotating_scripts_run(GABION_SHARE=word)[1] for word in ("all", "none")], [ROTATING, []], "all and none")
    refusal = checkout.run("tools/test", "--more", fails=True, GABION_SHARE="0")
    count = int(re.search(r"must be a number from 1 to (\d+)", refusal)[1])

    def share(**variables):
        output = checkout.run("/usr/bin/python3", "tests/support/slow_share.py", **variables)
        return frozenset(re.findall(r"fault\.\w+", output))

    every = sorted(name for number in range(count) for name in share(GABION_SHARE=str(number + 1)))
    check_equal(every, sorted(SLOW + THIRD * (count // 3)), "all shares")
    met = set()
    for version in range(8):
        checkout.write("ring/changed.h", f"// {version}\n")
        met.add(share())
    check(len(met) > 2, "changes of the sources do not change the share")


def coverage(checkout):
    checkout.write("tests/fault/always.py", "import os, subprocess\nsubprocess.run(os.environ['GABION'])\n")
    checkout.run("tools/test", "--coverage", says=["ring 6 3 50.0%", "all 6 3 50.0%"], GABION_SHARE="none")
    lines = checkout.run("tools/coverage", "ring")
    check_equal(re.findall(r"ring/main.cc:(\d+):", lines), ["2", "3", "4"], "the lines that a killed program has not run")
    checkout.run("tools/coverage", "tests", fails=True, says=["no code from tests"])


def shared_cache(checkout):
    checkout.run("tools/build", "release", "unit")
    checkout.run("ccache", "--zero-stats")
    checkout.run("tools/build", "dist", "unit")
    checkout.run("ccache", "--print-stats", says=[" cache_miss 0 ", " direct_cache_hit 1 "])


def archive(checkout):
    checkout.copy("tests/support/server.py", "tests/support/s3.py")
    checkout.write("tests/scripts.txt", "fault.always quick 1\n")
    checkout.write("tests/fault/always.py", "import server, subprocess\nsubprocess.run(server.binary(), check=True)\n")
    for code in (0, 1):
        checkout.write("gabion-1/bin/gabion", f"#!/bin/sh\nexit {code}\n")
        checkout.run("tar", "-czf", "gabion-1.tar.gz", "gabion-1")
        checkout.run("tools/test", "--archive", "gabion-1.tar.gz", fails=code == 1, says=[f"{1 - code} passed, {code} failed"])


def body(directory):
    checkout = Checkout(directory, PROJECT)
    checkout.copy("cmake/profile.cmake", "tests/support/sources.py", "tests/support/slow_share.py", "tools/coverage")
    checkout.write("tools/setup", "#!/bin/sh\n")
    checkout.write("tests/CMakeLists.txt", "include(scripts.cmake)\n")
    checkout.write("tests/fault/always.py", "")
    checkout.write("ring/unit.cc", "int unit;\n")
    rows = [f"{name} slow {10 + number} fault/always.py\n" for number, name in enumerate(SLOW)]
    rows += [f"{name} third 10 fault/always.py\n" for name in THIRD]
    checkout.write("tests/scripts.txt", "".join(["fault.always ci 1\nfault.outside full - fault/always.py\n", *rows]))
    for case in (warnings, shared_cache, shares, coverage, archive):
        say(case.__name__)
        case(checkout)


if __name__ == "__main__":
    run_test(body)
