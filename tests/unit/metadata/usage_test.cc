// Usage: what is stored by bucket and writer, and for how long, against a model that adds it up step by step.
#include <catch2/generators/catch_generators_range.hpp>

#include <map>

#include "common/rng.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/stored_usage.h"
#include "tests/unit/metadata/group_machine.h"

namespace gabion::metadata::test {
namespace {

constexpr BucketId kUsedBucket = 1;
constexpr std::uint64_t kDay = 24ull * 3600 * 1'000'000;

std::vector<BucketUsage> usage(GroupMachine& group) {
  const auto rows = reads::usage(group.store(), {}, 1000);
  REQUIRE(rows.has_value());
  return *rows;
}

Command at(std::uint64_t time, Command command) {
  command.set_time_us(time);
  return command;
}
Command by(const std::string& writer, Command command) {
  command.mutable_put_object()->mutable_version()->set_writer(writer);
  return command;
}

// Bytes times microseconds up to `now`, as who reads the rows works it out.
std::uint64_t sum_until(const std::vector<BucketUsage>& rows, std::uint64_t now) {
  std::uint64_t sum = 0;
  for (const BucketUsage& row : rows) {
    for (const ClassUsage& stored : row.classes()) sum += stored.byte_us_low() + stored.bytes() * (now - row.since_us());
  }
  return sum;
}

// Groups that are split, and what is in them all together.
class UsageWorld {
 public:
  explicit UsageWorld(std::uint32_t seed) : rng_(seed) {
    groups_.emplace_back();
    groups_.front().apply(at(now_, create_bucket("b")));
  }

  void step() {
    const std::uint64_t passed = rng_.below(1000);
    now_ += passed;
    sum_ += passed * stored();
    const std::string key(1, static_cast<char>('a' + rng_.below(8)));
    switch (rng_.below(9)) {
      case 0:
      case 1: return put(key);
      case 2: return remove_one(key);
      case 3: return begin_upload(key);
      case 4:
      case 5: return add_part(key);
      case 6: return end_upload(key);
      case 7: return split(key);
      default: return trim();
    }
  }
  void check() {
    std::vector<BucketUsage> all;
    std::uint64_t objects = 0, bytes = 0, upload_bytes = 0;
    for (GroupMachine& group : groups_) {
      group.trim(3);
      for (BucketUsage& row : usage(group)) all.push_back(std::move(row));
    }
    for (const BucketUsage& row : all) {
      CHECK(row.owner() == "tenant");
      for (const ClassUsage& in : row.classes()) {
        objects += in.objects();
        bytes += in.bytes();
        upload_bytes += in.upload_bytes();
      }
    }
    CHECK(objects == objects_.size());
    CHECK(bytes == stored());
    CHECK(upload_bytes == in_uploads());
    CHECK(sum_until(all, now_) == sum_);
  }

 private:
  struct KnownUpload {
    std::string id;
    std::map<std::uint32_t, std::pair<std::string, std::uint64_t>> parts;
  };

  std::uint64_t in_uploads() const {
    std::uint64_t sum = 0;
    for (const auto& [key, upload] : uploads_) {
      for (const auto& [number, part] : upload.parts) sum += part.second;
    }
    return sum;
  }
  std::uint64_t stored() const {
    std::uint64_t sum = in_uploads();
    for (const auto& [key, size] : objects_) sum += size;
    return sum;
  }

  CommandResult apply(const std::string& key, Command command) {
    command.set_time_us(now_);
    for (GroupMachine& group : groups_) {
      if (!group.range().owns(kUsedBucket, key)) continue;
      CommandResult result = group.apply(command);
      if (result.outcome() != NO_SUCH_BUCKET) return result;
      const auto raised = groups_.front().apply(at(now_, raise_bucket(kUsedBucket)));
      group.apply(at(now_, open_bucket(kUsedBucket, raised.bucket().generation())));
      return group.apply(command);
    }
    FAIL("no group has the key");
    return {};
  }
  std::string fresh_name() { return "x" + std::to_string(++names_); }

  void put(const std::string& key) {
    const auto size = static_cast<std::uint32_t>(1 + rng_.below(500));
    Command command = put_blocks(kUsedBucket, key, fresh_name(), size);
    command.mutable_put_object()->mutable_version()->set_writer(rng_.below(2) == 0 ? "" : "alice");
    command.mutable_put_object()->mutable_version()->set_storage_class(rng_.below(3) == 0 ? "STANDARD_IA" : "");
    REQUIRE(apply(key, command).outcome() == APPLIED);
    objects_[key] = size;
  }
  void remove_one(const std::string& key) {
    REQUIRE(apply(key, remove(kUsedBucket, key)).outcome() == APPLIED);
    objects_.erase(key);
  }
  void begin_upload(const std::string& key) {
    if (uploads_.contains(key)) return;
    uploads_[key].id = fresh_name();
    Command command = create_upload(kUsedBucket, key, uploads_[key].id);
    command.mutable_create_upload()->mutable_upload()->mutable_attributes()->set_owner("tenant");
    REQUIRE(apply(key, command).outcome() == APPLIED);
  }
  void add_part(const std::string& key) {
    if (!uploads_.contains(key)) return;
    KnownUpload& upload = uploads_[key];
    const auto number = static_cast<std::uint32_t>(1 + rng_.below(3));
    const auto size = static_cast<std::uint32_t>(1 + rng_.below(500));
    const std::string block = fresh_name();
    REQUIRE(apply(key, put_part(kUsedBucket, key, upload.id, number, block, size)).outcome() == APPLIED);
    upload.parts[number] = {block, size};
  }
  // Completed with some of its parts, or aborted.
  void end_upload(const std::string& key) {
    if (!uploads_.contains(key)) return;
    const KnownUpload upload = uploads_[key];
    uploads_.erase(key);
    std::vector<std::pair<std::uint32_t, std::string>> chosen;
    std::uint64_t size = 0;
    for (const auto& [number, part] : upload.parts) {
      if (rng_.below(4) == 0) continue;
      chosen.emplace_back(number, part.first);
      size += part.second;
    }
    if (chosen.empty()) {
      REQUIRE(apply(key, abort_upload(kUsedBucket, key, upload.id)).outcome() == APPLIED);
      return;
    }
    REQUIRE(apply(key, complete(kUsedBucket, key, upload.id, chosen)).outcome() == APPLIED);
    objects_[key] = size;
  }
  void split(const std::string& key) {
    if (groups_.size() == 4 || rng_.below(10) != 0) return;
    const auto number = static_cast<GroupId>(groups_.size());
    const std::string where = keys::rows_from(kUsedBucket, rng_.below(4) == 0 ? "" : key);
    for (GroupMachine& group : groups_) {
      if (!group.machine().split_due(GroupMachine::split_range(number, where).SerializeAsString())->has_value()) continue;
      GroupMachine child = group.split(number, where);
      groups_.push_back(std::move(child));
      return;
    }
  }
  void trim() {
    Command command;
    command.mutable_trim_range()->set_limit(1);
    groups_[rng_.below(groups_.size())].apply(at(now_, command));
  }

  SeededRng rng_;
  std::vector<GroupMachine> groups_;
  std::map<std::string, std::uint64_t> objects_;
  std::map<std::string, KnownUpload> uploads_;
  std::uint64_t now_ = kDay;
  std::uint64_t sum_ = 0;
  int names_ = 0;
};

}  // namespace

TEST_CASE("usage is what a model adds up, also over groups that are split and trimmed") {
  const std::uint32_t seed = GENERATE(Catch::Generators::range(1u, 40u));
  CAPTURE(seed);
  UsageWorld world(seed);
  for (int i = 1; i <= 300; ++i) {
    world.step();
    if (i % 50 == 0) world.check();
  }
}

TEST_CASE("during a trim, usage is exact for buckets that the boundary does not cut") {
  GroupMachine lower;
  lower.apply(raise_level(kLevelPlacement));
  std::vector<BucketId> buckets;
  for (const char* name : {"a", "b", "c"}) buckets.push_back(lower.apply(create_bucket(name)).bucket().id());
  for (const BucketId bucket : buckets) {
    for (const char* key : {"k", "x"}) lower.apply(put(bucket, key, "12345"));
  }
  GroupMachine upper = lower.split(1, keys::rows_from(buckets[1], "m"));
  const auto shown = [](GroupMachine& group) {
    std::string text;
    const auto rows = reads::usage(group.store(), {}, 10, *group.machine().range());
    for (const BucketUsage& row : rows.value()) text += row.dividing() ? "? " : std::to_string(row.classes(0).bytes()) + " ";
    return text;
  };
  CHECK(shown(lower) == "10 ? ");
  CHECK(shown(upper) == "? 10 ");
  Command trim;
  trim.mutable_trim_range()->set_limit(100);
  for (GroupMachine* group : {&lower, &upper}) {
    while (group->apply(trim).more()) continue;
  }
  CHECK(shown(lower) == "10 5 ");
  CHECK(shown(upper) == "5 10 ");
}

TEST_CASE("usage is told by bucket and writer, a page at a time") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  group.apply(create_bucket("c"));
  for (const BucketId bucket : {1, 2}) {
    for (const char* writer : {"", "alice", "bob"}) group.apply(by(writer, put(bucket, std::string("of ") + writer, "12345")));
  }
  const auto first = reads::usage(group.store(), {}, 4).value();
  REQUIRE(first.size() == 4);
  CHECK(first[3].bucket() == 2);
  CHECK(first[3].writer().empty());
  CHECK(first[3].classes(0).bytes() == 5);
  CHECK(first[3].classes(0).objects() == 1);
  const auto rest = reads::usage(group.store(), {2, ""}, 4).value();
  REQUIRE(rest.size() == 2);
  CHECK(rest[0].writer() == "alice");
  CHECK(rest[1].writer() == "bob");
}

TEST_CASE("a clock that goes back charges no time twice, and none less than nothing") {
  GroupMachine group;
  group.apply(at(1000, create_bucket("b")));
  group.apply(at(1000, put(kUsedBucket, "k", "1234567890")));
  group.apply(at(900, put(kUsedBucket, "k", "1234567890")));  // for the client it is as old as the one before
  CHECK(sum_until(usage(group), 1000) == 0);
  CHECK(sum_until(usage(group), 1100) == 1000);
  group.apply(at(800, remove(kUsedBucket, "k")));
  CHECK(sum_until(usage(group), 2000) == 0);
  group.apply(at(2000, put(kUsedBucket, "k", "1234567890")));
  group.apply(at(2100, remove(kUsedBucket, "k")));
  CHECK(sum_until(usage(group), 9000) == 1000);
}

TEST_CASE("what a deleted bucket has cost is told for two months") {
  GroupMachine group;
  group.apply(at(kDay, create_bucket("b")));
  group.apply(at(kDay, put(kUsedBucket, "k", "1234567890")));
  group.apply(at(kDay + 100, remove(kUsedBucket, "k")));
  REQUIRE(group.outcome(at(kDay + 200, delete_bucket("b"))) == APPLIED);
  CHECK(sum_until(usage(group), kDay + 300) == 1000);
  const auto delete_another = [&group](std::uint64_t when) {
    group.apply(at(when, create_bucket("c")));
    REQUIRE(group.outcome(at(when, delete_bucket("c"))) == APPLIED);
  };
  delete_another(50 * kDay);
  CHECK(usage(group).size() == 1);
  delete_another(64 * kDay);
  CHECK(usage(group).empty());
}

TEST_CASE("a damaged row of usage is found out") {
  StoredUsage stored;
  stored.owner = "acme";
  stored.latest = 7;
  stored.of("GLACIER").bytes = 3;
  stored.of("").ended = ByteMicros{1} << 100;
  const std::string row = encode_usage(stored);
  const auto decoded = decode_usage(row);
  REQUIRE(decoded.has_value());
  CHECK(decoded->owner == "acme");
  CHECK(decoded->classes.size() == 2);
  CHECK(decoded->classes[0].ended == ByteMicros{1} << 100);
  CHECK(encode_usage(*decoded) == row);
  for (std::size_t size = 0; size < row.size(); ++size) {
    const auto cut = decode_usage(std::string_view(row).substr(0, size));
    if (cut) CHECK(encode_usage(*cut) == row.substr(0, size));  // it ends behind a class
  }
}

}  // namespace gabion::metadata::test
