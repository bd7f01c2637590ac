"""MkDocs hooks that turn the manual, which is written in GitHub's Markdown, into a site. See mkdocs.yml."""

import posixpath
import re
import textwrap
from pathlib import Path
from typing import Any

LINK = re.compile(r"\[([^\[\]]+)\]\((?![a-z]+:)([^)#\s]+)[^)\s]*\)")
TOP_LEVEL_FENCE = re.compile(r"(^```.*?^```)", re.M | re.S)
FENCE_IN_LIST = re.compile(r"^ +```\w*\n(.*?)^ +```$", re.M | re.S)


def on_config(config: Any) -> None:
    """Each section of the index becomes a part of the navigation, so that pages are listed in one place."""
    index = Path(config["docs_dir"], "README.md").read_text(encoding="utf-8")
    sections = re.split(r"^## (.*)\n", index, flags=re.M)[1:]
    config["nav"] = [{"Contents": "README.md"}]
    for heading, text in zip(sections[::2], sections[1::2]):
        config["nav"].append({heading: [{title: path} for title, path in LINK.findall(text)]})


def indent_list_contents(text: str) -> str:
    """Inside a list item, Python-Markdown needs four spaces of indentation, and does not recognize fenced code."""
    text = FENCE_IN_LIST.sub(lambda fence: "\n" + textwrap.indent(textwrap.dedent(fence[1]), " " * 8), text)
    text = re.sub(r"^ {2,3}(?=\S)", " " * 4, text, flags=re.M)
    return re.sub(r"^( {4}.*\n)(?=\d+\. )", r"\1\n", text, flags=re.M)


def name_source_file(link: re.Match[str], folder: str) -> str:
    """The site has no files from outside docs/, so a link to one becomes its path in the repository."""
    path = posixpath.normpath(posixpath.join("docs", folder, link[2]))
    if path.startswith("docs/"):
        return link[0]
    return f"`{path}`" if link[1].strip("`") in path else f"{link[1]} (`{path}`)"


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    folder = posixpath.dirname(page.file.src_uri)
    parts = TOP_LEVEL_FENCE.split(markdown)
    parts[::2] = [LINK.sub(lambda link: name_source_file(link, folder), indent_list_contents(prose)) for prose in parts[::2]]
    return "".join(parts)
