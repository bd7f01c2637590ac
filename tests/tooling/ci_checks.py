"""What CI adds to the test command: warnings as errors, coverage, and an archive."""

import re

from checkout import Checkout
from outcome import check_equal, run_test, say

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


def warnings(checkout):
    build = ("tools/build", "release", "gabion")
    checkout.write("ring/main.cc", "int main() { 1 == 2; }\n")
    checkout.run(*build, says=["-Wunused-comparison"])
    for _ in range(2):  # although the object is up to date and in the cache, and again after a failure
        checkout.run(*build, fails=True, says=["-Wunused-comparison", "warnings as errors"], GABION_WARNINGS="errors")
    checkout.write("ring/main.cc", KILLED)
    checkout.run(*build, GABION_WARNINGS="errors")


def coverage(checkout):
    checkout.write("tests/fault/always.py", "import os, subprocess\nsubprocess.run(os.environ['GABION'])\n")
    checkout.run("tools/test", "--coverage", says=["ring 6 3 50.0%", "all 6 3 50.0%"])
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
    checkout.copy("cmake/profile.cmake", "tools/coverage")
    checkout.write("tools/setup", "#!/bin/sh\n")
    checkout.write("tests/CMakeLists.txt", "include(scripts.cmake)\n")
    checkout.write("tests/fault/always.py", "")
    checkout.write("ring/unit.cc", "int unit;\n")
    checkout.write("tests/scripts.txt", "fault.always ci 1\n")
    checkout.commit(0)
    for case in (warnings, shared_cache, coverage, archive):
        say(case.__name__)
        case(checkout)


if __name__ == "__main__":
    run_test(body)
