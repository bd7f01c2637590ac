"""The manual builds into a searchable site that has every page, and loads nothing from elsewhere."""

import json
import re

from outcome import check, check_equal, need, run_test
from roots import REPOSITORY, output_of


def body(site):
    need("mkdocs")
    output_of("mkdocs", "build", "--site-dir", site, cwd=REPOSITORY)
    pages = {str(page.relative_to(REPOSITORY / "docs").with_suffix(".html")) for page in REPOSITORY.glob("docs/*/*.md")}
    indexed = {entry["location"] for entry in json.loads((site / "search/search_index.json").read_text())["docs"]}
    check("guide/quickstart.html" in pages and pages <= indexed, f"pages that the search lacks: {pages - indexed}")
    check("CHANGELOG.html" in indexed, "the search lacks the changelog")
    for page, link in (("operate/upgrade.html", "../CHANGELOG.html"), ("CHANGELOG.html", "operate/upgrade.html#upgrade-from-an")):
        check(f'href="{link}' in (site / page).read_text().partition("<article")[2], f"{page} does not link to {link}")
    for page in site.rglob("*.html"):
        outside = re.findall(r'<(?:script|link|img|iframe)\b[^>]*(?:src|href)="(?:https?:)?//[^"]*', page.read_text())
        check_equal(outside, [], f"what {page.name} loads from elsewhere")
    for page in REPOSITORY.glob("docs/**/*.md"):
        check("```mermaid" not in page.read_text(), f"the site cannot draw the Mermaid diagram in {page.name}: use text or SVG")


run_test(body)
