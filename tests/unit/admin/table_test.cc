// Tables and fields at a terminal.
#include <catch2/catch_test_macros.hpp>

#include "common/rng.h"
#include "common/text.h"
#include "common/typed.h"
#include "tools/admin/terminal.h"

namespace gabion::test {

TEST_CASE("any table fits the terminal, and is whole when it is wide or piped") {
  SeededRng rng(91);
  const auto cell = [&rng] {
    constexpr std::string_view kPieces[] = {"a", "-", " ", "é", "照", "😀", "\x1b"};
    std::string text;
    for (auto left = rng.below(rng.below(4) == 0 ? 200 : 12); left > 0; --left) text += kPieces[rng.below(std::size(kPieces))];
    return text + "x";
  };
  for (int round = 0; round < 300; ++round) {
    std::vector<std::string> row(1 + rng.below(20), "COLUMN");
    admin::Table table(row);
    for (int rows = 0; rows < 3; ++rows) {
      for (std::string& each : row) each = cell();
      table.add(row);
    }
    const std::string fitted = table.aligned(false), wide = table.aligned(true);
    for (const std::string_view line : split(fitted, '\n')) CHECK(admin::width_of(line) <= admin::kTableWidth);
    CHECK(printable(fitted, "\n") == fitted);
    CHECK((fitted == wide) != fitted.ends_with("(--wide shows the whole table)\n"));
    for (const std::string& each : row) {
      CHECK(wide.find(printable(each)) != std::string::npos);
      CHECK(table.tab_separated().find(printable(each)) != std::string::npos);
    }
  }
}

TEST_CASE("empty and spare columns go before a value is shortened, which keeps both its ends") {
  admin::Table table({"NAME", "EMPTY", "SPARE", "STATE"});
  table.spare({"SPARE"});
  table.add({"first" + std::string(100, '.') + "last", "-", "yes", "up"});
  CHECK(table.aligned(false) == "NAME" + std::string(91, ' ') + "STATE\nfirst" + std::string(41, '.') + "…" +
                                    std::string(42, '.') + "last  up\n(--wide shows the whole table)\n");
  CHECK(admin::width_of("a照é😀") == 6);
}

TEST_CASE("fields are aligned, and other text is not") {
  CHECK(admin::aligned_fields("user\tann\naccessKey\tK\ngroups\t\n") == "user        ann\naccess key  K\ngroups      -\n");
  for (const char* const text : {"", "\n", "a\tb", "a\tb\nc\n", "a b\tc\n"}) CHECK(admin::aligned_fields(text) == text);
}

}  // namespace gabion::test
