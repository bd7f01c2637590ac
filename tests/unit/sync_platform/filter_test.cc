// Ignore rules mean what they mean to git, however the file was saved.
#include <fmt/format.h>

#include <cstdlib>
#include <set>

#include "common/rng.h"
#include "tests/unit/sync_platform/folder_rig.h"

namespace gabion::sync {
namespace {

RuleFilter filter_of(const std::string& shared, const std::string& local = "") {
  RuleFilter filter;
  REQUIRE(filter.load({shared, local}));
  return filter;
}

// As the engine does, it applies a folder's verdict to everything below.
bool is_left_out(const Filter& filter, std::string_view path, bool is_folder) {
  return !path.empty() && (filter.judge(path, is_folder) != Verdict::included || is_left_out(filter, parent_path(path), true));
}

std::string random_rules(Rng& rng) {
  // "**" comes only between slashes: after other text, versions of git disagree with each other.
  const std::vector<std::string_view> pieces{"a",    "b",     "a",    "b",    ".c",    "*",    "*",           "?",       "[ab]",
                                             "[!a]", "[a-c]", "[]a]", "[a-]", "[c-a]", "[^b]", "[[:alpha:]]", "[[:x:]]", "[[:a]",
                                             "[",    "\\a",   "\\*",  "\\ ",  " ",     "\\!",  "#",           "文",      "\\"};
  std::string text;
  for (std::uint64_t rules = 1 + rng.below(6); rules > 0; --rules) {
    if (rng.below(4) == 0) text += "!";
    if (rng.below(4) == 0) text += "/";
    for (std::uint64_t names = 1 + rng.below(2) * rng.below(4); names > 0; --names) {
      std::string name;
      for (std::uint64_t count = 1 + rng.below(2) * rng.below(3); count > 0; --count) name += pieces[rng.below(pieces.size())];
      text += rng.below(5) == 0 || name.find("**") != std::string::npos ? "**" : name;
      if (names > 1 && text.ends_with('\\')) text += "b";
      if (names > 1 || rng.below(5) == 0) text += "/";
    }
    text += rng.below(4) == 0 ? "\r\n" : "\n";
  }
  return text;
}

}  // namespace

TEST_CASE("rules agree with git check-ignore") {
  const test::TempDir temp;
  const fs::path work = fs::path(temp.path()) / "work";
  std::map<std::string, bool> paths;  // whether each is a folder
  for (const char* folder : {"", "a", "a/a", "a/b", "a/b/a", "a/b/a/b", "ba", "文"}) {
    if (*folder != '\0') paths[folder] = true;
    for (const char* name : {"b", "c", "ab", "a.c", "aab.c", "*", "]", "-", "a ", " a", "!a", "#", "[", "文b"}) {
      paths.emplace(join_path(folder, name), false);
    }
  }
  std::string questions;
  for (const auto& [path, is_folder] : paths) {
    if (is_folder) fs::create_directories(work / path);
    questions += path + '\0';
  }
  write_text(fs::path(temp.path()) / "questions", questions);

  SeededRng rng(17);
  std::vector<std::string> cases{"a/**\n!a/b/\n!a/b/**/c", "**/b/**/a.c", "\uFEFFc", "*\n!*/\n!*.c", "/\n//\n!\na//b", "a\\/b"};
  while (cases.size() < 300) cases.push_back(random_rules(rng));
  for (std::size_t index = 0; index < cases.size(); ++index)
    write_text(fmt::format("{}/{}.rules", temp.path(), index), cases[index]);
  const std::string script = fmt::format(
      "cd '{}' && unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE && git init -q && for rules in ../*.rules; do "
      "git -c core.excludesFile=$rules check-ignore --stdin -z <../questions >$rules.out; [ $? -le 1 ] || exit 1; done",
      work.string());
  REQUIRE(std::system(script.c_str()) == 0);

  std::size_t matches = 0;
  for (std::size_t index = 0; index < cases.size(); ++index) {
    const std::string answer = read_text(fmt::format("{}/{}.rules.out", temp.path(), index));
    const std::vector<std::string_view> listed = split(answer, '\0');
    const std::set<std::string_view> ignored(listed.begin(), listed.end());
    const RuleFilter filter = filter_of(cases[index]);
    std::vector<std::string> disagreements;
    for (const auto& [path, is_folder] : paths) {
      if (is_left_out(filter, path, is_folder) != ignored.contains(path)) disagreements.push_back(path);
    }
    CAPTURE(cases[index]);
    CHECK(disagreements == std::vector<std::string>());
    matches += ignored.size() - 1;
  }
  CHECK(matches > 1000);
}

TEST_CASE("clutter is left out unless a rule takes it back, and the machine's rules come last") {
  const RuleFilter defaults;
  for (const char* name : {"~$report.docx", ".~lock.a.odt#", ".DS_Store", "Thumbs.db", ".#a.txt"}) {
    CHECK(defaults.judge(join_path("folder", name), false) == Verdict::clutter);
  }
  for (const char* name : {".a.swp", "film.part", "a.txt~", ".goutputstream-X1Y2Z3"}) {
    CHECK(defaults.judge(join_path("folder", name), false) == Verdict::ignored);
  }
  CHECK(defaults.judge(".gabionignore", false) == Verdict::included);
  CHECK(defaults.judge("nested/.gabion", true) == Verdict::ignored);
  CHECK(defaults.judge("lost+found", true) == Verdict::ignored);

  RuleFilter filter = filter_of("!*.part\n*.iso\n*.db\nvideos", "!debian.iso");
  CHECK(filter.judge("wheel.part", false) == Verdict::included);
  CHECK(filter.judge("Thumbs.db", false) == Verdict::ignored);
  CHECK(filter.judge("other.iso", false) == Verdict::ignored);
  CHECK(filter.judge("debian.iso", false) == Verdict::included);
  filter.set_exclusions({"videos", "photos/2019"});
  CHECK(filter.judge("videos", true) == Verdict::excluded);
  CHECK(filter.judge("photos/2019", true) == Verdict::excluded);
  CHECK(filter.judge("photos/2019 best", true) == Verdict::included);
  CHECK(filter.judge("photos", true) == Verdict::included);
}

TEST_CASE("files from Notepad work, and others that are not text are refused") {
  using namespace std::string_literals;
  for (const std::string& bytes : {"\xEF\xBB\xBF文\r\nb\r\n"s, "\xFF\xFE\x87\x65\r\0\n\0b\0"s, "\xFE\xFF\x65\x87\0\r\0\n\0b"s}) {
    const RuleFilter filter = filter_of(bytes);
    CHECK(filter.judge("文", false) == Verdict::ignored);
    CHECK(filter.judge("b", false) == Verdict::ignored);
  }
  RuleFilter filter = filter_of("# caf\xE9\nkept");
  CHECK(!filter.load({"# caf\xE9\nkept", ""}).value());
  const RuleFilter latin = filter_of("Entw\xFCrfe/\n*.tmp\n!caf\xE9.tmp");
  CHECK(latin.judge("Entwürfe", true) == Verdict::ignored);
  CHECK(latin.judge("cafeteria.tmp", false) == Verdict::ignored);
  CHECK(latin.judge("Entwurf", true) == Verdict::included);
  CHECK(code_of(filter.load({"", "a\0b\0"s})) == Errc::invalid);
  CHECK(code_of(filter.load({"\xFF\xFE\x00\xD8"s, ""})) == Errc::invalid);
  std::string many;
  for (std::size_t rule = 0; rule <= kIgnoreRulesMax; ++rule) many += "a\n";
  CHECK(code_of(filter.load({many, ""})) == Errc::too_large);
  CHECK(filter.judge("kept", false) == Verdict::ignored);
  CHECK(filter.judge("a", false) == Verdict::included);
}

TEST_CASE("patterns that make a backtracking matcher run for ever are answered") {
  std::string stars;
  std::string folders;
  std::string path;
  for (int count = 0; count < 100; ++count) {
    stars += "*a";
    folders += "**/a/";
    path += "a/a/a/a/";
  }
  const RuleFilter filter = filter_of(stars + "*b*\n" + folders + "b/*");
  CHECK(filter.judge(std::string(255, 'a'), false) == Verdict::included);
  CHECK(filter.judge(std::string(254, 'a') + "b", false) == Verdict::ignored);
  CHECK(filter.judge(path + "c/d", false) == Verdict::included);
  CHECK(filter.judge(path + "b/d", false) == Verdict::ignored);
}

}  // namespace gabion::sync
