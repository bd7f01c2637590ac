"""The results of a benchmark as a Markdown table, which tools/figures copies into the manual."""

from outcome import say


def say_table(header, rows):
    """The first column names the row, and the others hold figures."""
    lines = [header, ["---", *["--:"] * (len(header) - 1)], *rows]
    say("\n" + "".join(f"| {' | '.join(map(str, line))} |\n" for line in lines))
