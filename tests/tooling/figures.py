"""tools/figures, with stand-ins for the benchmarks and the archive: what it writes into the pages, and what a failure costs."""

import re
import subprocess
import tarfile
from pathlib import Path

from outcome import check, check_equal, run_test

SOURCE = Path(__file__).resolve().parents[2]
PAGE, DEVELOPERS_PAGE = "docs/reference/performance.md", "docs/develop/benchmarks.md"


def put(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def both_pages(root):
    return (root / PAGE).read_text() + (root / DEVELOPERS_PAGE).read_text()


def prose(page):
    return re.sub(r"<!-- figures: .*?<!-- end of", "", page, flags=re.S)


def body(root):
    for name in ("tools/figures", PAGE, DEVELOPERS_PAGE):
        put(root / name, (SOURCE / name).read_text())
    put(root / "gabion", "#!/bin/sh\necho 9.9.9\n")
    with tarfile.open(root / "archive.tar.gz", "w:gz") as archive:
        archive.add(root / "gabion", "gabion-9.9.9/bin/gabion")
    scripts = re.findall(r'Section\("(\S+)"', (root / "tools/figures").read_text())
    check(scripts and all((SOURCE / "tests/bench" / name).exists() for name in scripts), f"the benchmarks: {scripts}")

    def run(figure, *words, code=0, endings=None):
        for name in scripts:
            table = "" if figure is None else f"| Rate |\n| --: |\n| {figure} |"
            put(root / "tests/bench" / name, f"print('chatter')\nprint({table!r})\nraise SystemExit({(endings or {}).get(name)})\n")
        done = subprocess.run([root / "tools/figures", "--archive", root / "archive.tar.gz", "--models", root, *words],
                              capture_output=True, text=True, check=False)
        check_equal(done.returncode, code, done.stderr)
        return both_pages(root)

    page = run("v1")
    check_equal((page.count("| v1 |"), len(re.findall(r"Gabion 9\.9\.9 on \d+ .*cores", page)), "chatter" in page),
                (len(scripts), len(scripts), False), "a run")
    check_equal(prose(page), prose(both_pages(SOURCE)), "the text outside the markers")
    check_equal([run("v2", "--try"), run(None, code=1), run("v2", "typo", code=2)], [page] * 3, "runs that must write nothing")
    page = run("v2", code=1, endings={scripts[-1]: 1})
    check_equal((page.count("| v1 |"), page.count("| v2 |")), (1, len(scripts) - 1), "after a failure")
    page = run("v3", "threads")
    check_equal((page.count("| v3 |"), page.count("| v2 |")), (1, len(scripts) - 1), "after one section was repeated")


if __name__ == "__main__":
    run_test(body)
