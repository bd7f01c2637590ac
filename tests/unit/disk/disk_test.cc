// The pure parts of disks in the gateway: deltas, timestamps, the plan of a rewind, and policies about whole folders.
#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>
#include <string>
#include <vector>

#include "gateway/disk/delta_decoder.h"
#include "gateway/disk/timestamps.h"
#include "gateway/files/rewind_plan.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway {
namespace {

std::string copy_record(std::uint64_t offset, std::uint64_t length) {
  std::string out = "C";
  append_be64(out, offset);
  append_be64(out, length);
  return out;
}

std::string literal_record(const std::string& text) {
  std::string out = "L";
  append_be32(out, static_cast<std::uint32_t>(text.size()));
  return out + text;
}

// The result, or the error's message. The delta arrives in pieces of `step` bytes.
std::string patched(const std::string& base, const std::string& delta, std::uint64_t size, std::size_t step = 1000) {
  disk::DeltaDecoder decoder(base.size(), size);
  std::string out;
  for (std::size_t at = 0; at < delta.size(); at += step) {
    for (ByteView input = as_bytes(std::string_view(delta).substr(at, step)); !input.empty();) {
      const auto piece = decoder.next(input);
      if (!piece) return piece.error().message;
      out.append(as_text(piece->literal)).append(base, piece->offset, piece->length);
    }
  }
  const auto finished = decoder.finish();
  return finished ? out : finished.error().message;
}

// A feed in which a node's id is its first name. A name that ends with a slash is a folder's.
struct Feed {
  static metadata::NodeState state(const std::string& id, const std::string& parent, const std::string& name, int content = 1) {
    metadata::NodeState out;
    out.set_node(id);
    out.set_parent(parent);
    out.set_is_folder(name.ends_with('/'));
    out.set_name(name.substr(0, name.find('/')));
    out.set_content(out.is_folder() ? 0 : content);
    return out;
  }

  void change(const metadata::NodeState& before, const metadata::NodeState& after) {
    metadata::JournalEntry entry;
    if (!before.node().empty()) *entry.mutable_before() = before;
    *entry.mutable_node() = after.node().empty() ? before : after;
    entry.mutable_node()->set_deleted(after.node().empty());
    plan.add_change(entry);
  }

  std::vector<std::string> steps(const std::string& scope = {}) const {
    static constexpr const char* kNames[] = {"restore", "revert", "move", "remove"};
    std::vector<std::string> out;
    for (const auto& step : plan.steps(scope))
      out.push_back(fmt::format("{} {}", kNames[static_cast<int>(step.action)], *step.node));
    return out;
  }

  files::RewindPlan plan;
};

policy::Answer about_folder(const std::string& statements, const std::string& folder,
                            policy::Extent extent = policy::Extent::all) {
  const auto parsed = policy::parse(R"({"Version":"2012-10-17","Statement":[)" + statements + "]}", policy::Kind::identity);
  const policy::Caller caller;
  const policy::ListedFacts facts{{"aws:username", "ann"}};
  const std::string resource = "arn:aws:s3:::d/" + folder;
  return parsed.value()->evaluate({"s3:GetObject", resource, caller, facts, extent});
}

std::string statement(const char* effect, const char* element, const char* pattern) {
  return fmt::format(R"({{"Effect":"{}","Action":"s3:*","{}":"arn:aws:s3:::d/{}"}})", effect, element, pattern);
}

}  // namespace

TEST_CASE("a delta gives the same result however it is cut on its way") {
  const std::string delta = copy_record(4, 6) + literal_record(" and ") + copy_record(0, 3) + literal_record("!");
  for (std::size_t step = 1; step <= delta.size(); ++step) CHECK(patched("one second", delta, 15, step) == "second and one!");
  CHECK(patched("base", "", 0).empty());
}

TEST_CASE("a malformed delta is refused with its cause") {
  CHECK(patched("base", "X", 1).ends_with("neither 'C' nor 'L'."));
  CHECK(patched("base", copy_record(2, 3), 3).ends_with("that the base does not have."));
  CHECK(patched("base", copy_record(2, UINT64_MAX), 3).ends_with("that the base does not have."));
  CHECK(patched("base", literal_record(""), 1).ends_with("is empty."));
  CHECK(patched("base", literal_record("ab"), 1).ends_with("more bytes than 'size'."));
  CHECK(patched("base", literal_record("ab"), 3).ends_with("fewer bytes than 'size'."));
  CHECK(patched("base", literal_record("ab").substr(0, 6), 2).ends_with("within a record."));
  std::string tiny;
  for (int i = 0; i < 1000; ++i) tiny += copy_record(0, 1);
  CHECK(patched("b", tiny, 1000) == std::string(1000, 'b'));
  CHECK(patched("b", tiny + copy_record(0, 1), 1001).starts_with("The delta has more than 1,000 copy records"));
}

TEST_CASE("a timestamp needs a zone, and keeps its fraction") {
  constexpr WallMicros kNoon = 1'772'366'400'000'000;
  CHECK(disk::parse_timestamp("2026-03-01T12:00:00Z") == kNoon);
  CHECK(disk::parse_timestamp(" 2026-03-01 20:00:00.25+08:00 ") == kNoon + 250'000);
  CHECK(disk::parse_timestamp("2026-03-01t08:30:00.123456789-03:30") == kNoon + 123'456);
  for (const char* text :
       {"", "2026-03-01", "2026-03-01T12:00:00", "2026-03-01T12:00:00.Z", "2026-13-01T12:00:00Z", "2026-03-01T12:00:00+24:00"}) {
    CHECK_FALSE(disk::parse_timestamp(text).has_value());
  }
}

TEST_CASE("a rewind puts parents in place before their children, and removes new folders last") {
  Feed feed;
  // outer/inner/ became inner/outer/, a file was renamed and overwritten, and a folder with a file was added.
  feed.change(Feed::state("inner", "outer", "inner/"), Feed::state("inner", "", "inner/"));
  feed.change(Feed::state("outer", "", "outer/"), Feed::state("outer", "inner", "outer/"));
  feed.change(Feed::state("doc", "inner", "doc"), Feed::state("doc", "inner", "doc.locked"));
  feed.change(Feed::state("doc", "inner", "doc.locked"), Feed::state("doc", "inner", "doc.locked", 2));
  feed.change({}, Feed::state("new", "", "new/"));
  feed.change({}, Feed::state("note", "new", "note"));
  feed.change({}, Feed::state("temporary", "", "temporary"));
  feed.change(Feed::state("temporary", "", "temporary"), {});
  CHECK(feed.plan.missing_folders().empty());
  CHECK(feed.steps() == std::vector<std::string>{"remove note", "move outer", "move inner", "revert doc", "remove new"});
  CHECK(feed.plan.path("doc", files::RewindPlan::Time::then) == "outer/inner/doc");
  CHECK(feed.plan.path("doc", files::RewindPlan::Time::now) == "inner/doc.locked");
}

TEST_CASE("a rewind of a folder covers what was or is in it, and nothing else") {
  Feed feed;
  feed.change(Feed::state("left", "scope", "left"), Feed::state("left", "", "left"));
  feed.change(Feed::state("came", "", "came"), Feed::state("came", "sub", "came"));
  feed.change(Feed::state("other", "", "other"), {});
  CHECK(feed.plan.missing_folders().size() == 2);
  feed.plan.add_unchanged(Feed::state("sub", "scope", "sub/"));
  feed.plan.add_unchanged(Feed::state("scope", "", "renamed/"));
  feed.change(Feed::state("scope", "", "scope/"), Feed::state("scope", "", "renamed/"));
  CHECK(feed.steps("scope") == std::vector<std::string>{"move came", "move left"});
  CHECK(feed.steps() == std::vector<std::string>{"move scope", "move came", "move left", "restore other"});
}

TEST_CASE("for a whole folder, an Allow must cover all of it, and a Deny need only reach into it") {
  using policy::Answer;
  for (const char* covering : {"*", "a*", "ann/*", "${aws:username}/*", "?nn/*", "*n/*"}) {
    CHECK(about_folder(statement("Allow", "Resource", covering), "ann/") == Answer::allow);
  }
  for (const char* partial : {"ann/", "ann/x*", "ann/*.txt", "ann/?*", "bob/*", "${aws:unknown}*"}) {
    CHECK(about_folder(statement("Allow", "Resource", partial), "ann/") == Answer::none);
  }
  for (const char* reaching : {"ann/", "ann/secret", "*.key", "?nn/x/*", "${aws:username}/x"}) {
    CHECK(about_folder(statement("Deny", "Resource", reaching), "ann/") == Answer::deny);
  }
  for (const char* beside : {"ann", "anne/*", "b*"})
    CHECK(about_folder(statement("Deny", "Resource", beside), "ann/") == Answer::none);
  CHECK(about_folder(statement("Allow", "NotResource", "ann/secret"), "ann/") == Answer::none);
  CHECK(about_folder(statement("Allow", "NotResource", "bob/*"), "ann/") == Answer::allow);
  CHECK(about_folder(statement("Deny", "NotResource", "ann/public/*"), "ann/") == Answer::deny);
  CHECK(about_folder(statement("Deny", "NotResource", "ann/*"), "ann/") == Answer::none);
}

TEST_CASE("for any part of a folder, an Allow need only reach into it, and a Deny must cover all of it") {
  const auto ask = [](const std::string& statements) { return about_folder(statements, "ann/", policy::Extent::any); };
  const std::string inside = statement("Allow", "Resource", "ann/old/*");
  CHECK(ask(inside) == policy::Answer::allow);
  CHECK(ask(statement("Allow", "Resource", "bob/*")) == policy::Answer::none);
  CHECK(ask(inside + "," + statement("Deny", "Resource", "ann/x")) == policy::Answer::allow);
  CHECK(ask(inside + "," + statement("Deny", "Resource", "a*")) == policy::Answer::deny);
}

}  // namespace gabion::gateway
