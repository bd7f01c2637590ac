// Clients of gateways whose clocks are hours apart write, read, list and upload in parts; answers get lost, and commands are sent
// again, at once or when others have written meanwhile. What was acknowledged last is what is there (invariants C1, C2, C7, M1,
// M3), and each deliberate mistake of the state machine must be noticed.
#include <catch2/catch_test_macros.hpp>

#include <deque>
#include <map>

#include "common/planted_bugs.h"
#include "tests/sim/metadata/quiet.h"
#include "tests/support/fakes/memory_metadata.h"
#include "tests/support/sim/sim.h"
#include "tests/unit/metadata/commands.h"

namespace gabion::metadata::test {
namespace {

constexpr std::uint64_t kGateways = 3;
constexpr std::uint64_t kHourMicros = 3600ull * 1'000'000;
constexpr std::size_t kPage = 3;

class Clients {
 public:
  explicit Clients(std::uint64_t seed) : world_(seed), choices_(seed), metadata_(world_.clock()) {
    for (std::uint64_t& clock : clocks_) clock = choices_.below(4) * kHourMicros;
    bucket_ = metadata_.apply(create_bucket("b")).bucket().id();
  }

  // The first broken promise, or nothing.
  std::string live(int steps) {
    for (int i = 0; i < steps && failure_.empty(); ++i) {
      world_.run_for(std::chrono::seconds(1));
      const std::string key(1, static_cast<char>('a' + choices_.below(8)));
      switch (choices_.below(6)) {
        case 0: upload(key); break;
        case 1: list(); break;
        case 2: send(remove(bucket_, key), key, {}); break;
        default: write(key, "content " + std::to_string(++writes_));
      }
      if (!lost_.empty() && choices_.below(3) == 0) send_again();
      read(key);
    }
    return failure_;
  }

 private:
  Command stamped(Command command) {
    command.set_time_us(world_.clock().wall() + clocks_[choices_.below(kGateways)] + 1);
    std::string id(16, '\0');
    store_le(id.data(), ++commands_);
    command.set_id(id);
    return command;
  }
  // It is acknowledged, if not at once then when it was sent again, and the key holds `content` from now on.
  void send(Command command, const std::string& key, const std::string& content) {
    command = stamped(std::move(command));
    metadata_.apply(command);
    if (choices_.below(2) == 0) lost_.push_back(std::move(command));
    if (content.empty()) there_.erase(key);
    else there_[key] = content;
  }
  void write(const std::string& key, const std::string& content) { send(put(bucket_, key, content), key, content); }
  void send_again() {
    metadata_.apply(std::move(lost_.front()));
    lost_.pop_front();
  }
  void upload(const std::string& key) {
    const std::string id = "upload " + std::to_string(++writes_);
    metadata_.apply(stamped(create_upload(bucket_, key, id)));
    bool whole = true;
    for (std::uint32_t part = 1; part <= 3; ++part) {
      if (choices_.below(4) == 0) whole = false;  // it never arrived
      else metadata_.apply(stamped(put_part(bucket_, key, id, part, "part", 10)));
    }
    const CommandResult result = metadata_.apply(stamped(complete(bucket_, key, id, {{1, "part"}, {2, "part"}, {3, "part"}})));
    if (whole != (result.outcome() == APPLIED)) broken("an upload " + std::string(whole ? "fails" : "lacks a part"));
    if (whole) there_[key] = "whole " + id;
  }
  void read(const std::string& key) {
    const auto object = world_.run(metadata_.object({}, bucket_, key, Metadata::With::version));
    const auto wanted = there_.find(key);
    if (object.has_value() != (wanted != there_.end())) return broken(key + (object ? " has come back" : " is lost"));
    if (object && object->version.etag() != etag_bytes(wanted->second)) broken(key + " does not hold what was written last");
  }
  void list() {
    std::vector<std::string> listed, wanted;
    for (const auto& [key, content] : there_) wanted.push_back(key);
    ListRequest request;
    request.bucket = bucket_;
    request.limit = kPage;
    for (bool more = true; more;) {
      const auto page = world_.run(metadata_.list_objects({}, request)).value();
      for (const ListedObject& object : page.objects) listed.push_back(object.key);
      request.after = page.last;
      more = page.truncated;
    }
    if (listed != wanted) broken("a listing is wrong");
  }
  void broken(std::string what) {
    if (failure_.empty()) failure_ = std::move(what);
  }

  sim::SimWorld world_;
  SeededRng choices_;
  gabion::test::MemoryMetadata metadata_;
  std::array<std::uint64_t, kGateways> clocks_{};
  BucketId bucket_ = 0;
  std::uint64_t writes_ = 0, commands_ = 0;
  std::map<std::string, std::string> there_;
  std::deque<Command> lost_;  // nobody knows whether they happened
  std::string failure_;
};

std::string caught(Bug mutation) {
  be_quiet();
  const PlantedBug planted_bug(mutation);
  std::string failure;
  for (std::uint64_t seed = 1; seed <= 20 && failure.empty(); ++seed) failure = Clients(seed).live(200);
  return failure;
}

}  // namespace

TEST_CASE("what was acknowledged last is there, whatever the gateways' clocks say and however often commands are sent") {
  CHECK(caught(Bug::none).empty());
}
TEST_CASE("a command that happens again when it is sent again is noticed") {
  CHECK_FALSE(caught(Bug::forget_commands).empty());
}
TEST_CASE("writes that are ordered by clocks are noticed") { CHECK_FALSE(caught(Bug::order_by_clock).empty()); }
TEST_CASE("an upload that is completed before all its parts are there is noticed") {
  CHECK_FALSE(caught(Bug::complete_without_parts).empty());
}
TEST_CASE("a listing that skips a key between two pages is noticed") { CHECK_FALSE(caught(Bug::skip_at_page_edge).empty()); }

}  // namespace gabion::metadata::test
