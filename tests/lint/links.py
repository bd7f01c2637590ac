"""The manual's references hold: every relative link and anchor in a Markdown file, and every page that another file names as
docs/....md, exists. So does every test in a table's last column "Tests", and the manual's index lists every page.
Fails with every broken reference."""

import functools
import os
import pathlib
import re
import sys

NOT_SOURCE = {"build", "data", "node_modules", "corpus", "__pycache__"}
CODE_BLOCK = re.compile(r"^ *```.*?^ *```", re.M | re.S)
# An inline link, the definition of a reference, or an HTML attribute.
LINK = re.compile(r"""(?:\]\(|^\[[^]^]+\]: +|\b(?:src|href)=["'])(?![a-z]+:)([^)\s"']+)""", re.M)
NAMED_PAGE = re.compile(rb"docs/(?:guide|operate|reference|design|develop)/[\w-]+\.md(?:#[\w-]*\w)?")
TABLE_OF_TESTS = re.compile(r"\| Tests \|\n((?:\|.*\n)+)")


def source_files(root):
    for folder, folders, names in os.walk(root):
        skipped = NOT_SOURCE if folder == str(root) else NOT_SOURCE - {"data"}
        folders[:] = sorted(name for name in folders if name not in skipped and not name.startswith("."))
        yield from (pathlib.Path(folder, name) for name in sorted(names))


@functools.cache
def anchors(page):
    """As GitHub derives them from headings."""
    found = set()
    for title in re.findall(r"^#+ (.*)", CODE_BLOCK.sub("", page.read_text()), re.M):
        name = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
        found.add(next(each for each in (name, *(f"{name}-{n}" for n in range(1, len(found) + 1))) if each not in found))
    return found


def references(root, file):
    """The text, the file and the anchor of each."""
    if file.suffix == ".md":
        base, texts = file.parent, LINK.findall(re.sub(r"`[^`\n]*`", "", CODE_BLOCK.sub("", file.read_text())))
    else:
        base, texts = root, [found.decode() for found in NAMED_PAGE.findall(file.read_bytes())]
    for text in texts:
        path, _, anchor = text.partition("#")
        yield text, (base / path).resolve() if path else file, anchor


@functools.cache
def test_names(tests):
    scripts = re.findall(r"^(\w\S+)", (tests / "scripts.txt").read_text(), re.M)
    builds = "".join(path.read_text() for kind in ("unit", "sim") for path in tests.glob(f"{kind}/**/CMakeLists.txt"))
    return {*scripts, *(name.removeprefix("integration.") for name in scripts), *re.findall(r"gabion_\w+\(\s*(\w+)", builds),
            *(f"arm64.{path.stem}" for path in tests.glob("arm64/*.py"))}


def unknown_tests(root, page):
    cells = [row.split("|")[-2] for table in TABLE_OF_TESTS.findall(page.read_text()) for row in table.splitlines()]
    return [name for name in re.findall(r"`([^`]+)`", "".join(cells)) if name not in test_names(root / "tests")]


def main(root):
    bad = []
    for file in source_files(root):
        for text, target, anchor in references(root, file):
            if not target.exists() or (anchor and anchor not in anchors(target)):
                bad.append(f"{file.relative_to(root)}: {text} does not exist")
    for page in sorted(root.glob("docs/develop/*.md")):
        bad += [f"{page.relative_to(root)}: there is no test {name}" for name in unknown_tests(root, page)]
    index = root / "docs/README.md"
    listed = {index} | {target for _, target, _ in references(root, index)}
    bad += [f"docs/README.md does not list {page.relative_to(root)}" for page in sorted(set(index.parent.rglob("*.md")) - listed)]
    print("\n".join(bad) if bad else "the links hold")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]).resolve()))
