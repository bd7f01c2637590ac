// The first line is a path and the rest an ignore file. Any file is refused or understood, and a rule that spells out the path
// overrides it.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "client/sync/platform/linux/tree.h"
#include "client/sync/platform/rule_filter.h"
#include "common/check.h"
#include "common/encoding.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion::sync;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view path = input.substr(0, input.find('\n'));
  const std::string rules(input.substr(input.find('\n') + 1));
  RuleFilter filter;
  if (!filter.load({rules, ""})) return 0;
  GABION_CHECK(filter.judge(path, true) != Verdict::excluded, "rules exclude nothing");
  if (!is_user_path(path) || !gabion::is_valid_utf8(path) || path.ends_with('\r')) return 0;
  std::string literal = "!/";
  for (const char byte : path) {
    if (std::string_view("\\*?[ ").find(byte) != std::string_view::npos) literal.push_back('\\');
    literal.push_back(byte);
  }
  GABION_CHECK(filter.load({rules, literal}).has_value(), "an escaped path is a rule");
  GABION_CHECK(filter.judge(path, false) == Verdict::included, "the last rule that matches decides");
  return 0;
}
