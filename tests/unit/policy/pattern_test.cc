#include "gateway/policy/pattern.h"

#include "tests/unit/policy/documents.h"

using namespace gabion::gateway::policy;

namespace {

struct PatternCase {
  const char* pattern;
  const char* text;
  Match expected;
};

constexpr Match yes = Match::yes;
constexpr Match no = Match::no;

constexpr PatternCase kPatternCases[] = {
    {"", "", yes},
    {"", "a", no},
    {"a", "", no},
    {"abc", "abc", yes},
    {"abc", "abcd", no},
    {"*", "", yes},
    {"*", "anything/at:all", yes},
    {"**", "", yes},
    {"**", "a", yes},
    {"a*", "a", yes},
    {"a*", "abc", yes},
    {"a*", "ba", no},
    {"*a", "ba", yes},
    {"*a", "ab", no},
    {"a*c", "abc", yes},
    {"a*c", "ac", yes},
    {"a*c", "acb", no},
    {"ab*ba", "aba", no},
    {"ab*ba", "abba", yes},
    {"*b*", "abc", yes},
    {"*b*", "ac", no},
    {"*ab*ab*", "abab", yes},
    {"*ab*ab*", "aab", no},
    {"a*b*c*d", "axbxcxd", yes},
    {"a*b*c*d", "axcxbxd", no},
    {"*aab", "aaab", yes},
    {"?", "a", yes},
    {"?", "", no},
    {"?", "ab", no},
    {"a?c", "abc", yes},
    {"a?c", "ac", no},
    {"?*", "", no},
    {"?*", "a", yes},
    {"*?", "a", yes},
    {"*?", "", no},
    {"*?b*", "ab", yes},
    {"*?b*", "b", no},
    {"*a?c*", "xxabcxx", yes},
    {"*a?c*", "xxacxx", no},
    {"*a?a?b", "aaaaab", yes},
    {"a*?", "a", no},
    {"?", "\xc3\xa9", yes},              // é is one character
    {"??", "\xc3\xa9", no},
    {"*?", "\xc3\xa9", yes},
    {"*??", "\xc3\xa9", no},
    {"a?b", "a\xf0\x9f\x98\x80" "b", yes},
    {"*?b*", "\xc3\xa9" "b", yes},
    {"arn:aws:s3:::photos/*", "arn:aws:s3:::photos/a/b", yes},
    {"arn:aws:s3:::photos/*", "arn:aws:s3:::photos", no},
    {"arn:aws:s3:::photos*", "arn:aws:s3:::photos-private/a", yes},
    {"*/private/*", "arn:aws:s3:::b/x/private/y", yes},
    {"${aws:username}", "alice", yes},
    {"${aws:username}", "bob", no},
    {"${AWS:UserName}", "alice", yes},
    {"${ aws:username }", "alice", yes},
    {"home/${aws:username}/*", "home/alice/x", yes},
    {"home/${aws:username}/*", "home/bob/x", no},
    {"home/${aws:username}/*", "home/alice", no},
    {"${aws:username}-${aws:username}", "alice-alice", yes},
    {"${aws:star}", "*", yes},
    {"${aws:star}", "anything", no},
    {"${aws:absent}", "", Match::unknown},
    {"${aws:absent}", "x", Match::unknown},
    {"${aws:two}", "1", Match::unknown},
    {"${aws:absent, 'guest'}", "guest", yes},
    {"${aws:absent, 'guest'}", "", no},
    {"${aws:absent,''}", "", yes},
    {"${aws:username, 'guest'}", "alice", yes},
    {"${*}", "*", yes},
    {"${*}", "a", no},
    {"${?}", "?", yes},
    {"${?}", "a", no},
    {"${$}{x}", "${x}", yes},
    {"$", "$", yes},
    {"${*}*", "*x", yes},
};

}  // namespace

TEST_CASE("patterns match as AWS documents wildcards and variables") {
  const ListedFacts given = facts("aws:username=alice&aws:star=*&aws:two=1&aws:two=2");
  for (const PatternCase& c : kPatternCases) {
    INFO("'" << c.pattern << "' and '" << c.text << "'");
    const auto pattern = Pattern::compile(c.pattern, {});
    REQUIRE(pattern.has_value());
    CHECK(pattern->match(c.text, given) == c.expected);
  }
}

TEST_CASE("a variable that is not written as one is refused") {
  for (const char* text : {"${aws:username", "${}", "${username}", "${aws:username, guest}", "${aws:username, 'guest}"}) {
    INFO(text);
    CHECK(!Pattern::compile(text, {}).has_value());
    CHECK(Pattern::compile(text, {.variables = false}).has_value());
  }
}

TEST_CASE("a piece with ? between two * is found wherever it is, however long it is") {
  const std::string umlaut = "\xc3\xa4";
  for (const std::size_t size : {1, 2, 62, 63, 64, 65, 127, 128, 129, 1000}) {
    INFO(size);
    const std::string same(size, 'a');
    const auto compiled = Pattern::compile("*" + same + "?b?*c", {});
    REQUIRE(compiled.has_value());
    const auto matches = [&](const std::string& text) { return compiled->match(text, ListedFacts()) == Match::yes; };
    CHECK(matches(same + "xbxc"));
    CHECK(matches(std::string(2000, 'a') + "b" + umlaut + "c"));
    CHECK(matches("b" + umlaut + same + umlaut + "b" + umlaut + umlaut + "c"));
    CHECK(!matches(same + "xxbxc"));
    CHECK(!matches(same + umlaut + umlaut + "bxc"));
    CHECK(!matches(same + "xbc"));
    CHECK(!matches(same.substr(1) + "xbxc"));
    CHECK(!matches(std::string(2000, 'a') + "c"));
  }
}

TEST_CASE("thousands of wildcards are matched from left to right, once") {
  std::string pattern;
  for (int i = 0; i < 5000; ++i) pattern += "a*";
  const std::string text(4999, 'a');
  const auto compiled = Pattern::compile(pattern + "b", {});
  REQUIRE(compiled.has_value());
  CHECK(compiled->match(text, ListedFacts()) == Match::no);
  CHECK(compiled->match(text + "ab", ListedFacts()) == Match::yes);
}
