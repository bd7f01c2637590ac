"""tools/test names what it skipped and what failed, runs a failed test once, and starts no test after a failed check or build."""

from checkout import Checkout
from outcome import check, check_equal, run_test

PROJECT = """
add_executable(gabion main.cc)
add_executable(quick_tests unit.cc)
add_custom_target(gabion-sync)
add_custom_target(operation_tables)
add_custom_target(script_tests)
enable_testing()
add_subdirectory(tests)
"""
SCRIPTS = "fault.counted quick 1\nfault.mount quick 1\nintegration.longer ci 1\nintegration.slow full 1\n"
PROGRAM = "int main() {}\n"
PASSES, FAILS = "#!/bin/sh\n", "#!/bin/sh\nexit 1\n"


def body(directory):
    checkout = Checkout(directory, PROJECT)
    runs = directory / "runs"

    def script(name, statement):
        checkout.write(f"tests/fault/{name}.py", f"from outcome import *\nrun_test(lambda _: {statement})\n")

    def test(**expected):
        runs.write_text("")
        output = checkout.run("tools/test", **expected)
        check_equal("All stages passed" in output, not expected.get("fails"), "whether the summary reports success")
        return runs.read_text()

    for name in ("setup", "lint", "generate-references"):
        checkout.write(f"tools/{name}", PASSES)
    for name in ("main.cc", "unit.cc"):
        checkout.write(name, PROGRAM)
    checkout.write("tests/CMakeLists.txt", "include(scripts.cmake)\n")
    checkout.write("tests/scripts.txt", SCRIPTS)
    count = f"open('{runs}', 'a').write('x')"
    script("counted", count)
    script("mount", "(say('output\\n' * 1000), skip('FUSE', 'no device'))")
    says = ["should take", "Skipped: fault.mount: FUSE: no device", "1 passed, 0 failed, 1 skipped", "1 tests of tools/test --more"]
    check_equal(test(says=says), "x", "runs of a test that passes")
    test(fails=True, CI="true", says=["Failed: fault.mount: no test may be skipped"])
    checkout.run("tools/test", "--release", "fault.mount", says=["Skipped: fault.mount: FUSE: no device"])

    for name in ("longer", "slow"):
        checkout.write(f"tests/integration/sync/{name}.py", "")
    for folder in ("sync", "tests/integration/sync/"):
        checkout.run("tools/test", folder, says=["integration.longer", "1 passed, 0 failed", "1 tests of tools/test --full sync"])
    checkout.run("tools/test", "--full", "sync", says=["build/dist", "2 passed, 0 failed"])

    script("counted", "sys.exit(SKIPPED)")
    test(fails=True, says=["Failed: fault.counted"])
    script("counted", "((thread := threading.Thread(target=check, args=(False, 'wrong bytes'))).start(), thread.join())")
    test(fails=True, says=["Failed: fault.counted: in a thread: wrong bytes"])
    script("counted", f"({count}, check(False, 'an object is lost'))")
    check_equal(test(fails=True, says=["Failed: fault.counted: an object is lost"]), "x", "runs of a test that fails")

    for name, text, stage in (("unit.cc", "no C++", "lint and build"), ("tools/generate-references", FAILS, "generated files"),
                              ("main.cc", "no C++", "lint and build"), ("tools/lint", FAILS, "lint and build")):
        intact = (checkout.root / name).read_text()
        checkout.write(name, text)
        check(not test(fails=True, says=[f"Summary FAILED: {stage} The run ended early"]),
              f"a test ran after the stage {stage!r} had failed")
        checkout.write(name, intact)


if __name__ == "__main__":
    run_test(body)
