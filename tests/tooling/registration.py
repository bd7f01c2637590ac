"""The lint finds tests that no command runs, a stale index of tests/support and a stale table of features, and the seed of the
fault tests follows the product's sources alone."""

import sys

from checkout import Checkout
from outcome import check, check_equal, run_test
from sources import source_seed

SCRIPT = 'import shared\nif __name__ == "__main__":\n    pass\n'
TABLE = "# A comment.\nfault.known quick 1\nfault.again full - alone fault/known.py more\n"
LINT = (sys.executable, "tests/lint/registered.py", ".")


def unregistered_tests(checkout):
    checkout.copy(LINT[1], "tests/support/sources.py")
    checkout.write("tests/scripts.txt", TABLE)
    checkout.write("tests/support/README.md", "| `outcome.py` | Checks |\n| `sources.py` | A seed |\n")
    checkout.write("tests/fault/known.py", SCRIPT)
    checkout.write("tests/fault/shared.py", "")
    checkout.write("tests/unit/ring/CMakeLists.txt", "gabion_test(ring_test unit SOURCES old_ring_test.cc)  # ring_test.cc\n")
    checkout.run(*LINT)
    for name, text in (("fault/new.py", SCRIPT), ("web/known.py", SCRIPT), ("other/shared.py", SCRIPT), ("fault/unused.py", ""),
                       ("web/page.mjs", ""), ("unit/ring/ring_test.cc", ""), ("sim/new/new_test.cc", ""),
                       ("upgrade/9.0.0/one-node-killed.tar.xz", ""), ("fault/deeper/new.py", SCRIPT), ("fault/new.sh", "")):
        path = checkout.write(f"tests/{name}", text)
        checkout.run(*LINT, fails=True, says=[f"tests/{name}: no "])
        path.unlink()
    for line, problem in (("fault.known ci 1", "twice"), ("fault.gone ci 1", "does not exist"), ("fault.shared ci 1", "runs nothing"),
                          ("fault.other nightly 1 fault/known.py", "expected a name, a suite"),
                          ("fault.other slow - fault/known.py", "needs its seconds")):
        checkout.write("tests/scripts.txt", f"{TABLE}{line}\n")
        checkout.run(*LINT, fails=True, says=[problem])


def integration_folders(checkout):
    checkout.write("tests/scripts.txt", f"{TABLE}integration.copies ci 1\n")
    script = checkout.write("tests/integration/copies.py", SCRIPT)
    checkout.run(*LINT, fails=True, says=["tests/integration/copies.py: move it"])
    script.unlink()
    checkout.write("tests/integration/s3/copies.py", SCRIPT)
    checkout.run(*LINT)
    for name, problem in (("s3/new.py", "no command"), ("s3/deeper/new.py", "no command"), ("swift/copies.py", "the name is taken")):
        path = checkout.write(f"tests/integration/{name}", SCRIPT)
        checkout.run(*LINT, fails=True, says=[f"tests/integration/{name}: {problem}"])
        path.unlink()


def support_index(checkout):
    checkout.write("tests/support/fakes/drive.h", "")
    checkout.write("tests/support/README.md", "| `gone.py` | Unlike `outcome.py` |\n")
    checkout.run(*LINT, fails=True, says=["support/fakes: add it", "support/outcome.py: add it", "gone.py does not exist"])
    checkout.write("tests/support/README.md", "| `outcome.py` | Checks |\n| `sources.py` | A seed |\n| `fakes/` | Fakes |\n")
    checkout.run(*LINT)


def features(checkout):
    checkout.write("gateway/s3/copy.cc", "")
    checkout.write("tests/features.txt", "gateway/gone fault\ngateway/s3/copy.cc swift fault.gone\n")
    says = ["gateway/gone does not exist", "swift selects no", "fault.gone selects no", "gateway/s3: name its scripts"]
    checkout.run(*LINT, fails=True, says=says)
    checkout.write("tests/features.txt", "gateway s3 fault.kn\n")
    checkout.run(*LINT)


def seeds(checkout):
    def seed_with(name, text):
        checkout.write(name, text)
        source_seed.cache_clear()
        return source_seed(checkout.root)

    first = seed_with("ring/ring.cc", "int rows;")
    check_equal(seed_with("ring/README.md", "A page."), first, "the seed after a page has changed")
    check(seed_with("ring/ring.cc", "int columns;") != first, "the seed does not follow a source")


def body(directory):
    checkout = Checkout(directory)
    unregistered_tests(checkout)
    integration_folders(checkout)
    support_index(checkout)
    features(checkout)
    seeds(checkout)


if __name__ == "__main__":
    run_test(body)
