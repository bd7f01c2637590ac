"""Joins fuzz targets into one translation unit, as compiling and linking them one by one costs far more than their own code.

    python3 tools/fuzz_unit.py OUTPUT SOURCE...      from the repository's root

The unit is itself a libFuzzer target, which runs the source that GABION_FUZZ_TARGET names.
"""

import re
import sys
from pathlib import Path

DISPATCH = """
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const char* const variable = std::getenv("GABION_FUZZ_TARGET");
  const std::string_view wanted = variable != nullptr ? variable : "";
%s
  GABION_CHECK(false, "GABION_FUZZ_TARGET must name the source file of a fuzz target");
  return 0;
}
"""


def joined(sources: list[str]) -> str:
    texts = [Path(source).read_text() for source in sources]
    # All headers come first, so that the sources' own #include lines do nothing inside a namespace.
    lines = ["#include <cstdint>", "#include <cstdlib>", "#include <string_view>", '#include "common/check.h"']
    lines += dict.fromkeys(line for text in texts for line in re.findall(r"^#include .*", text, re.MULTILINE))
    calls = []
    for number, (source, text) in enumerate(zip(sources, texts)):
        entry, space = f"fuzz_entry_{number}", f"fuzz_target_{number}"
        include = f'#include "{source}"  // NOLINT(bugprone-suspicious-include)'
        # A source that opens one of Gabion's namespaces keeps its names apart by itself.
        if re.search(r"^namespace gabion", text, re.MULTILINE):
            space = ""
        else:
            include = f"namespace {space} {{\n{include}\n}}"
        lines += [f"#define LLVMFuzzerTestOneInput {entry}", include, "#undef LLVMFuzzerTestOneInput"]
        calls.append(f'  if (wanted == "{source}") return {space}::{entry}(data, size);')
    return "\n".join(lines) + "\n" + DISPATCH % "\n".join(calls)


if __name__ == "__main__":
    Path(sys.argv[1]).write_text(joined(sys.argv[2:]))
