// What the verifier must find: everything that whoever can write the files, but has no key, can do to a log.
#include <catch2/catch_test_macros.hpp>

#include <algorithm>

#include "tests/unit/audit/chain_builder.h"

namespace gabion::gateway::audit {
namespace {

using test::ChainBuilder;
using test::verify;

ChainBuilder example() {
  ChainBuilder chain;
  for (int i = 0; i < 4; ++i) {
    chain.add_requests(5);
    chain.add_checkpoint();
  }
  return chain;
}

// Gives the lines from `at` on new places and hashes, as if they had always been so.
void forge_from(std::vector<std::string>& lines, std::size_t at) {
  for (std::size_t i = at; i < lines.size(); ++i) {
    const auto record = parse_record(lines[i]);
    if (!record) continue;
    const std::string rest = lines[i].substr(lines[i].find("\"type\""));
    std::string line;
    append_place(line, {NodeId{1}, i + 1, i == 0 ? std::string(kNoHash) : hash_of(lines[i - 1]), record->place.time});
    lines[i] = line + rest;
  }
}

std::string replaced(std::string text, std::string_view what, std::string_view by) {
  text.replace(text.find(what), what.size(), by);
  return text;
}

TEST_CASE("a log that nobody touched is intact, and vouched for up to its last checkpoint") {
  ChainBuilder chain = example();
  chain.add_requests(2);
  const Verdict verdict = verify(chain.lines, chain.key.public_key());
  CHECK(verdict.intact());
  CHECK(verdict.findings.empty());
  CHECK(verdict.records == 26);
  CHECK(verdict.first == 1);
  CHECK(verdict.last == 26);
  CHECK(verdict.vouched == 24);
}

TEST_CASE("every manipulation of what a checkpoint vouches for is found") {
  SeededRng rng(11);
  const ChainBuilder chain = example();
  const std::size_t vouched = chain.lines.size() - 1;
  for (int round = 0; round < 3000; ++round) {
    std::vector<std::string> lines = chain.lines;
    const std::size_t at = rng.below(vouched);
    const auto target = lines.begin() + static_cast<std::ptrdiff_t>(at);
    const bool hides_it = rng.below(2) == 1;
    switch (rng.below(6)) {
      case 0: target->at(rng.below(target->size())) ^= static_cast<char>(1 + rng.below(127)); break;
      case 1: lines.erase(target); break;
      case 2: std::swap(*target, lines[at + 1]); break;
      case 3: lines.insert(target, lines[rng.below(vouched)]); break;
      case 4: lines.erase(target, target + static_cast<std::ptrdiff_t>(1 + rng.below(vouched - at))); break;
      default: *target = target->substr(0, rng.below(target->size())); break;
    }
    if (hides_it) forge_from(lines, at);
    if (lines == chain.lines) continue;  // a checkpoint that was forged into itself
    INFO("round " << round << " at " << at << (hides_it ? ", hidden" : ""));
    CHECK_FALSE(verify(lines, chain.key.public_key()).intact());
  }
}

TEST_CASE("the verifier says what is wrong") {
  const ChainBuilder chain = example();
  const auto first_finding = [&](const std::vector<std::string>& lines) {
    const Verdict verdict = verify(lines, chain.key.public_key());
    return verdict.findings.empty() ? std::string() : verdict.findings.front().text;
  };
  std::vector<std::string> lines = chain.lines;
  lines.erase(lines.begin() + 7, lines.begin() + 9);
  CHECK(first_finding(lines) == "the records between 7 and 10 are missing");
  lines = chain.lines;
  lines[7] = replaced(lines[7], "PutObject", "GetObject");
  CHECK(first_finding(lines) == "record 8 was changed: its hash does not match the one in record 9");
  lines = chain.lines;
  std::swap(lines[7], lines[8]);
  CHECK(first_finding(lines) == "the records between 7 and 9 are missing");
  lines = chain.lines;
  lines[7] = "nonsense";
  CHECK(first_finding(lines) == "the line after record 7 is not a valid record");
  lines = chain.lines;
  lines.erase(lines.begin(), lines.begin() + 3);
  CHECK(first_finding(lines) == "the records before 4 are missing, and retention did not remove them");
}

TEST_CASE("an end that was cut off is found by a checkpoint that is known elsewhere") {
  const ChainBuilder chain = example();
  const std::vector<std::string> cut(chain.lines.begin(), chain.lines.begin() + 12);
  CHECK(verify(cut, chain.key.public_key()).intact());  // nothing in it can say so
  const Verdict verdict = verify(cut, chain.key.public_key(), {chain.lines[17]});
  CHECK_FALSE(verdict.intact());
  CHECK(verdict.findings.front().text == "the log is truncated: saved checkpoint 18 is after its last record, 12");
  CHECK_FALSE(verify({}, chain.key.public_key(), {chain.lines[17]}).intact());
  CHECK(verify(chain.lines, chain.key.public_key(), {chain.lines[5], chain.lines[17]}).intact());
}

TEST_CASE("a log that was cut off and went on is found as well") {
  const ChainBuilder chain = example();
  ChainBuilder other;
  other.add_requests(8);
  other.add_checkpoint();
  other.add_requests(20);
  other.add_checkpoint();
  CHECK(verify(other.lines, chain.key.public_key()).intact());
  CHECK_FALSE(verify(other.lines, chain.key.public_key(), {chain.lines[17]}).intact());
}

TEST_CASE("what is said to be known must be a checkpoint of the same key") {
  const ChainBuilder chain = example();
  CHECK_FALSE(verify(chain.lines, chain.key.public_key(), {chain.lines[2]}).intact());
  CHECK_FALSE(verify(chain.lines, chain.key.public_key(), {"nonsense"}).intact());
}

TEST_CASE("checkpoints of another key vouch for nothing") {
  const ChainBuilder chain = example();
  SeededRng rng(4);
  const SigningKey other(SecretKey::random(rng), ClusterId{});
  const Verdict verdict = verify(chain.lines, other.public_key());
  CHECK(verdict.problems == 4);
  CHECK(verdict.vouched == 0);
}

TEST_CASE("old records may go when the log says that they did") {
  ChainBuilder chain = example();
  chain.add(R"("type":"removed","through":6})");
  chain.add_checkpoint();
  CHECK(verify(chain.lines, chain.key.public_key()).intact());
  std::vector<std::string> rest(chain.lines.begin() + 6, chain.lines.end());
  CHECK(verify(rest, chain.key.public_key()).intact());
  rest.erase(rest.begin());
  CHECK_FALSE(verify(rest, chain.key.public_key()).intact());
}

TEST_CASE("a part of a log may begin anywhere, and is checked all the same") {
  const ChainBuilder chain = example();
  for (const bool whole : {true, false}) {
    Verifier verifier(chain.key.public_key(), {}, Verifier::Extent::part);
    for (std::size_t i = 4; i < chain.lines.size(); ++i) {
      if (whole || i != 9) verifier.add(chain.lines[i]);
    }
    CHECK(verifier.finish().intact() == whole);
  }
}

TEST_CASE("a log with endless faults is judged in bounded memory") {
  const ChainBuilder chain = example();
  const Verdict verdict = verify(std::vector<std::string>(5000, "nonsense"), chain.key.public_key());
  CHECK(verdict.problems == 5000);
  CHECK(verdict.findings.size() == 100);
}

}  // namespace
}  // namespace gabion::gateway::audit
