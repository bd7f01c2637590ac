"""MkDocs hooks that turn the manual, which is written in GitHub's Markdown, into a site. See mkdocs.yml."""

import posixpath
import re
import textwrap
from pathlib import Path
from typing import Any

LINK = re.compile(r"\[([^\[\]]+)\]\((?![a-z]+:)([^)#\s]+)([^)\s]*)\)")
TOP_LEVEL_FENCE = re.compile(r"(^```.*?^```)", re.M | re.S)
FENCE_IN_LIST = re.compile(r"^ +```\w*\n(.*?)^ +```$", re.M | re.S)
CHANGELOG = "CHANGELOG.md"  # the only page from outside docs/


def site_path(path: str) -> str | None:
    """Of a file of the repository, if the site has it."""
    return path.removeprefix("docs/") if path == CHANGELOG or path.startswith("docs/") else None


def on_config(config: Any) -> None:
    """Each section of the index becomes a part of the navigation, so that pages are listed in one place."""
    index = Path(config["docs_dir"], "README.md").read_text(encoding="utf-8")
    sections = re.split(r"^## (.*)\n", index, flags=re.M)[1:]
    config["nav"] = [{"Contents": "README.md"}]
    for heading, text in zip(sections[::2], sections[1::2]):
        config["nav"].append({heading: [{title: path.removeprefix("../")} for title, path, _ in LINK.findall(text)]})


def on_files(files: Any, config: Any) -> None:
    file_class = type(next(iter(files)))  # so that this module needs no import of MkDocs, which has no types
    files.append(file_class(CHANGELOG, str(Path(config["docs_dir"]).parent), config["site_dir"], config["use_directory_urls"]))


def indent_list_contents(text: str) -> str:
    """Inside a list item, Python-Markdown needs four spaces of indentation, and does not recognize fenced code."""
    text = FENCE_IN_LIST.sub(lambda fence: "\n" + textwrap.indent(textwrap.dedent(fence[1]), " " * 8), text)
    text = re.sub(r"^ {2,3}(?=\S)", " " * 4, text, flags=re.M)
    return re.sub(r"^( {4}.*\n)(?=\d+\. )", r"\1\n", text, flags=re.M)


def convert_link(link: re.Match[str], page: str) -> str:
    """A link to a file that the site lacks becomes its path in the repository."""
    folder = posixpath.dirname(page)
    path = posixpath.normpath(posixpath.join("" if page == CHANGELOG else "docs", folder, link[2]))
    if target := site_path(path):
        return f"[{link[1]}]({posixpath.relpath(target, folder or '.')}{link[3]})"
    return f"`{path}`" if link[1].strip("`") in path else f"{link[1]} (`{path}`)"


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    source = page.file.src_uri
    parts = TOP_LEVEL_FENCE.split(markdown)
    parts[::2] = [LINK.sub(lambda link: convert_link(link, source), indent_list_contents(prose)) for prose in parts[::2]]
    return "".join(parts)
