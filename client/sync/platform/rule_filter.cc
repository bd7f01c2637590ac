#include "client/sync/platform/rule_filter.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "client/sync/platform/system.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// Lock files and a file manager's caches. They are deleted with their folder, so none of them may hold anybody's work.
constexpr std::array kClutterPatterns{"~$*", ".~lock.*#", ".#*", ".DS_Store", "Thumbs.db"};
constexpr std::array kDraftPatterns{"*.swp", "*.part", "*~", ".goutputstream-*"};
// What Word, PowerPoint, Excel and ReplaceFile() leave during a save.
constexpr std::array kWindowsDraftPatterns{"~*.tmp", "ppt[0-9A-F]*.tmp", "*~RF*.TMP",
                                           "[0-9A-F][0-9A-F][0-9A-F][0-9A-F][0-9A-F][0-9A-F][0-9A-F][0-9A-F].tmp"};

std::optional<std::string> text_of_ignore_file(std::string_view bytes) {
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) return utf8_of_utf16(std::string(bytes));
  if (bytes.starts_with("\xEF\xBB\xBF")) bytes.remove_prefix(3);
  return std::string(bytes);
}

// Without its line end and the trailing spaces that no backslash protects.
std::string_view trimmed_rule(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  std::size_t end = 0;
  for (std::size_t at = 0; at < line.size(); ++at) {
    if (line[at] == ' ') continue;
    if (line[at] == '\\') ++at;
    end = at + 1;
  }
  return line.substr(0, end);
}

}  // namespace

RuleFilter::RuleFilter() { use(default_rules()); }

std::vector<RuleFilter::Rule> RuleFilter::default_rules() {
  std::vector<Rule> rules;
  rules.reserve(kClutterPatterns.size() + kDraftPatterns.size());
  for (const char* text : kClutterPatterns) rules.push_back({*Pattern::parse(text), Verdict::clutter});
  for (const char* text : kDraftPatterns) rules.push_back({*Pattern::parse(text), Verdict::ignored});
  if (kIsWindows) {
    rules.push_back({*Pattern::parse("[Dd]esktop.ini"), Verdict::clutter});
    for (const char* text : kWindowsDraftPatterns) rules.push_back({*Pattern::parse(text), Verdict::ignored});
    for (const char* text : {"/System Volume Information/", "/$RECYCLE.BIN/", "/$Recycle.Bin/"}) {
      rules.push_back({*Pattern::parse(text), Verdict::ignored});
    }
  }
  // That of another synced folder inside this one. It is no clutter, as it holds a trash.
  rules.push_back({*Pattern::parse(".gabion/"), Verdict::ignored});
  for (const char* text : {"/lost+found/", "/.Trash/", "/.Trash-*/"}) rules.push_back({*Pattern::parse(text), Verdict::ignored});
  return rules;
}

Result<> RuleFilter::append_rules(std::vector<Rule>& rules, std::string_view file, std::string_view bytes) {
  const std::optional<std::string> text = text_of_ignore_file(bytes);
  if (!text || text->find('\0') != std::string::npos) {
    return Error(Errc::invalid, fmt::format("Cannot read {}: it is not a text file. Save it as UTF-8.", file));
  }
  std::size_t count = 0;
  for (const std::string_view line : split(*text, text->find('\n') == std::string::npos ? '\r' : '\n')) {
    std::string_view rule = trimmed_rule(line);
    if (rule.empty() || rule.starts_with('#')) continue;
    // Its encoding is unknown, so the other characters match anything: too much may be ignored, but nothing is uploaded.
    std::string widened;
    if (!is_valid_utf8(rule)) {
      if (rule.starts_with('!')) continue;
      for (const char byte : rule) {
        const bool is_ascii = static_cast<unsigned char>(byte) < 0x80;
        if (is_ascii || !widened.ends_with('*')) widened += is_ascii ? byte : '*';
      }
      rule = widened;
    }
    if (++count > kIgnoreRulesMax) {
      return Error(Errc::too_large, fmt::format("Cannot read {}: it has more than {} rules.", file, kIgnoreRulesMax));
    }
    const Verdict verdict = rule.starts_with('!') ? Verdict::included : Verdict::ignored;
    if (verdict == Verdict::included) rule.remove_prefix(1);
    if (std::optional<Pattern> pattern = Pattern::parse(rule)) rules.push_back({*std::move(pattern), verdict});
  }
  return {};
}

void RuleFilter::use(std::vector<Rule> rules) {
  rules_ = std::move(rules);
  for (std::size_t byte = 0; byte < by_last_byte_.size(); ++byte) {
    std::vector<std::uint16_t>& candidates = by_last_byte_[byte];
    candidates.clear();
    for (std::size_t rule = rules_.size(); rule-- > 0;) {
      if (rules_[rule].pattern.may_end_with(static_cast<unsigned char>(byte)))
        candidates.push_back(static_cast<std::uint16_t>(rule));
    }
  }
}

Result<bool> RuleFilter::load(const IgnoreFiles& files) {
  if (files == loaded_) return false;
  std::vector<Rule> rules = default_rules();
  for (const std::string& copy : files.conflicting) TRY_OK(append_rules(rules, "a conflict copy of .gabionignore", copy));
  TRY_OK(append_rules(rules, kSharedIgnoreFile, files.shared));
  TRY_OK(append_rules(rules, kLocalIgnoreFile, files.local));
  if (rules.size() > UINT16_MAX) return Error(Errc::too_large, "The conflict copies of .gabionignore have too many rules.");
  use(std::move(rules));
  loaded_ = files;
  return true;
}

Result<std::unique_ptr<Filter>> RuleFilter::of_subfolder(const std::vector<std::string>& files) const {
  std::vector<Rule> rules;
  for (const std::string& bytes : files) TRY_OK(append_rules(rules, kSharedIgnoreFile, bytes));
  if (rules.size() > UINT16_MAX) return Error(Errc::too_large, "The conflict copies of .gabionignore have too many rules.");
  auto filter = std::make_unique<RuleFilter>();
  filter->use(std::move(rules));
  return std::unique_ptr<Filter>(std::move(filter));
}

void RuleFilter::set_exclusions(std::vector<std::string> paths) {
  exclusions_ = std::move(paths);
  std::erase_if(exclusions_, is_ignore_file);
  std::ranges::sort(exclusions_);
}

Verdict RuleFilter::judge(std::string_view path, bool is_folder) const {
  if (path.empty()) return Verdict::included;
  if (std::binary_search(exclusions_.begin(), exclusions_.end(), path, std::less<>())) return Verdict::excluded;
  const std::string_view name = path.substr(path.rfind('/') + 1);
  for (const std::uint16_t index : by_last_byte_[static_cast<unsigned char>(path.back())]) {
    const Rule& rule = rules_[index];
    if (rule.pattern.matches(path, name, is_folder)) return rule.verdict;
  }
  return Verdict::included;
}

}  // namespace gabion::sync
