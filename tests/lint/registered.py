"""Every test is run by some command: a script is in tests/scripts.txt, a module is imported, a browser script is started, and a
C++ source is in its folder's CMakeLists.txt. Fails with every file that is not, with every wrong line of scripts.txt, with
every integration script outside a feature's folder, with every difference between tests/support and its README, and with every
wrong or missing line of tests/features.txt."""

import pathlib
import re
import sys

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[2] / folder) for folder in ("tools", "tests/support")]
import rotation
from sources import PRODUCT

SUITES = ("quick", "ci", "medium", "slow", "full")
OPTION = re.compile(r"alone$|lock=.|timeout=\d+$")
IS_SCRIPT = re.compile(r"^(if __name__ == .__main__.:|run_(engine_)?test\(|client_test\()", re.M)
IMPORT = re.compile(r"^\s*(?:from|import) (\w+)", re.M)
RECORDER = "upgrade/record_"  # these write the recordings of a release, once


def default_script(tests, name):
    kind, _, rest = name.partition(".")
    found = sorted(tests.glob(f"integration/*/{rest}.py")) if kind == "integration" else []
    return found[0].relative_to(tests).as_posix() if found else f"{kind}/{rest}.py"


def read_table(tests, problems):
    """The script that each test of the table runs."""
    scripts = {}
    for number, line in enumerate((tests / "scripts.txt").read_text().splitlines(), 1):
        if not line or line.startswith("#"):
            continue
        where, words = f"tests/scripts.txt:{number}", line.split()
        if len(words) < 3 or words[1] not in SUITES or not re.fullmatch(r"\d+|-", words[2]):
            problems.append(f"{where}: expected a name, a suite ({', '.join(SUITES)}), and seconds or -")
            continue
        if words[1] in ("medium", "slow") and words[2] == "-":
            problems.append(f"{where}: a script of the suite {words[1]} needs its seconds")
        script = next((word for word in words[3:] if not OPTION.match(word)), default_script(tests, words[0]))
        if words[0] in scripts:
            problems.append(f"{where}: {words[0]} is listed twice")
        if not (tests / script).is_file():
            problems.append(f"{where}: tests/{script} does not exist")
        elif not IS_SCRIPT.search((tests / script).read_text()):
            problems.append(f"{where}: tests/{script} runs nothing when it is started")
        scripts[words[0]] = script
    return scripts


def unregistered_scripts(tests, registered):
    texts = {path: path.read_text() for path in sorted([*tests.glob("*/*.py"), *tests.glob("integration/*/*.py")])}
    imported = {name for text in texts.values() for name in IMPORT.findall(text)}
    for path, text in texts.items():
        name = path.relative_to(tests).as_posix()
        if path.parent.name in ("bench", "lint", "support") or name.startswith(RECORDER):
            continue
        if not IS_SCRIPT.search(text) and path.stem in imported:
            continue
        if path.parent.name == "arm64":
            if not re.search(rf"\b{path.stem}\b", (path.parent / "CMakeLists.txt").read_text()):
                yield f"tests/{name}: no command runs it; add it to tests/arm64/CMakeLists.txt"
        elif name not in registered:
            yield f"tests/{name}: no command runs it; add it to tests/scripts.txt"


def misplaced_integration_scripts(tests):
    for path in sorted(tests.glob("integration/*.py")):
        yield f"tests/integration/{path.name}: move it into a feature's folder; see tests/integration/README.md"
    folders = {}
    for path in sorted(tests.glob("integration/*/*.py")):
        if (first := folders.setdefault(path.name, path.parent)) != path.parent:  # a test's name does not include the folder
            yield f"{path.relative_to(tests.parent)}: the name is taken in tests/integration/{first.name}"


def stray_programs(tests, registered):
    """Shell scripts, and Python in a subfolder, unless a script of the same top folder names them."""
    for path in sorted([*tests.glob("*/**/*.sh"), *tests.glob("*/*/**/*.py")]):
        name = path.relative_to(tests)
        if name.parts[0] in ("bench", "support") or "node_modules" in name.parts or name.as_posix() in registered:
            continue
        if name.match("integration/*/*.py"):  # unregistered_scripts() checks these
            continue
        if not any(path.name in user.read_text() for user in (tests / name.parts[0]).glob("*.py")):
            yield f"tests/{name}: no command runs it; make it a Python script of tests/scripts.txt"


def unused_browser_scripts(tests):
    patterns = ("web/*.py", "web/*.mjs", "integration/sync/*.py")
    users = "".join(path.read_text() for pattern in patterns for path in tests.glob(pattern))
    for path in sorted(tests.glob("web/*.mjs")):
        if f'"{path.stem}"' not in users and f'/{path.name}"' not in users:
            yield f"tests/web/{path.name}: no script starts or imports it"


def unopened_drive_sets(tests):
    table = re.sub("#.*", "", (tests / "scripts.txt").read_text())
    for path in sorted(tests.glob("upgrade/*/*-node*.tar.xz")):
        if (name := path.relative_to(tests).as_posix()) not in table:
            yield f"tests/{name}: no test opens it; add it to a fault.recorded_drives line of tests/scripts.txt"


def unbuilt_sources(tests):
    for path in sorted(path for kind in ("unit", "sim", "fuzz") for path in tests.glob(f"{kind}/*/*.cc")):
        build = path.with_name("CMakeLists.txt")
        if not build.exists() or not re.search(rf"\b{re.escape(path.name)}\b", re.sub("#.*", "", build.read_text())):
            yield f"{path.relative_to(tests.parent)}: no test is built from it; add it to the CMakeLists.txt beside it"


def support_index_errors(support):
    listed = set(re.findall(r"^\| `([^`]+?)/?` \|", (support / "README.md").read_text(), re.M))
    present = {path.name for path in support.glob("[!.]*")} - {"README.md", "CMakeLists.txt", "__pycache__"}
    for name in sorted(present - listed):
        yield f"tests/support/{name}: add it to tests/support/README.md"
    for name in sorted(listed - present):
        yield f"tests/support/README.md: {name} does not exist"


def feature_errors(root, scripts):
    features = rotation.read_features(root)
    scripts = scripts | {str(path): path for kind in ("sim", "unit") for path in root.glob(f"tests/{kind}/*/CMakeLists.txt")}
    for path, words in features.items():
        if not (root / path).exists():
            yield f"{rotation.FEATURES}: {path} does not exist"
        for word in words:
            if not any(rotation.is_selected(word, name, script) for name, script in scripts.items()):
                yield f"{rotation.FEATURES}: {word} selects no script"
    sources = (path for top in (*PRODUCT, "web/src") for kind in ("cc", "ts", "tsx") for path in (root / top).rglob(f"*.{kind}"))
    for folder in sorted({path.parent.relative_to(root) for path in sources}):
        if not rotation.feature_of(folder, features):
            yield f"{folder}: name its scripts in {rotation.FEATURES}"


def main(root):
    tests, problems = root / "tests", []
    scripts = read_table(tests, problems)
    registered = set(scripts.values())
    problems += [*unregistered_scripts(tests, registered), *stray_programs(tests, registered), *unused_browser_scripts(tests)]
    problems += [*misplaced_integration_scripts(tests), *unopened_drive_sets(tests), *unbuilt_sources(tests)]
    problems += [*support_index_errors(tests / "support"), *feature_errors(root, scripts)]
    print("\n".join(problems) if problems else "every test is registered")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
