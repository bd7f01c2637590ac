// Counts, expiry and listings in both directions, against what a plain listing of all versions says, while random commands run
// and ranges are split and trimmed step by step.
#include <fmt/format.h>

#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <set>

#include "tests/unit/metadata/swift_commands.h"
#include "tests/unit/routed/routed_world.h"

namespace gabion::metadata::test {
namespace {

using Entries = std::vector<std::string>;

struct SwiftModelWorld : RoutedWorld {
  using RoutedWorld::RoutedWorld;

  std::uint64_t below(std::uint64_t n) { return world.rng().below(n); }
  std::string any_text(std::uint64_t least, std::uint64_t most) {
    std::string text(least + below(most - least + 1), ' ');
    for (char& c : text) c = "ab/\xff"[below(4)];
    return text;
  }
  std::vector<ListedVersion> all_versions(BucketId bucket) {
    ListVersionsRequest request;
    request.bucket = bucket;
    request.limit = 10'000;
    request.attributes = true;
    return world.run(gateway.metadata().list_versions(Context(), request)).value().versions;
  }
  BucketCount count(BucketId bucket) { return world.run(gateway.metadata().counts(Context(), {{bucket}})).value().counts.at(0); }

  void change(BucketId bucket, Versioning versioning) {
    const std::string key = any_text(1, 3);
    const WallMicros delete_at = is_upgraded && below(2) == 0 ? world.clock().wall() + below(1000) - 500 : 0;
    const auto current = get(bucket, key);
    const std::uint64_t kind = below(10);
    if (kind == 0) {
      commit(under(versioning, remove(bucket, key)));
    } else if (kind == 1 && is_upgraded) {
      commit(post(bucket, key, delete_at));
    } else if (kind == 2 && current) {
      commit(under(versioning, rename(bucket, key, key + "b", current->version.sequence())));
    } else if (kind == 3 && current) {
      commit(append(bucket, key, any_text(16, 16), 3, current->version.size()));
    } else if (const auto versions = kind == 4 ? all_versions(bucket) : std::vector<ListedVersion>(); !versions.empty()) {
      const ListedVersion& version = versions[below(versions.size())];
      Command command = remove(bucket, version.key);
      command.mutable_delete_object()->set_version_id(version.version_id);
      commit(command);
    } else {
      commit(under(versioning, expiring(put(bucket, key, any_text(0, 9)), delete_at)));
    }
  }

  // One step of a split, or of the trimming after one.
  void divide(BucketId bucket) {
    if (pending && !carried_out) {
      groups.carry_out(*pending);
      carried_out = true;
    } else if (pending) {
      groups.finish(*std::exchange(pending, std::nullopt));
    } else if (below(2) == 0) {
      pending = groups.decide(cluster::boundary_at(bucket, any_text(0, 2)));
      carried_out = false;
    } else {
      Command command;
      command.mutable_trim_range()->set_limit(7);
      for (const GroupId group : groups.all()) groups.at(group).apply(command);
    }
  }

  void check_counts_and_expiry(const std::vector<BucketId>& buckets) {
    std::vector<BucketCount> counts;
    std::multiset<std::tuple<BucketId, std::string, WallMicros>> expected, indexed;
    for (const BucketId bucket : buckets) {
      BucketCount& sum = counts.emplace_back();
      for (const ListedVersion& version : all_versions(bucket)) {
        if (version.delete_at != 0) expected.emplace(bucket, version.key, version.delete_at);
        if (version.current && !version.delete_marker) sum = {sum.objects + 1, sum.bytes + version.size};
      }
      CHECK(count(bucket) == sum);
    }
    GroupsGateway uninformed(world, groups);
    CHECK(world.run(uninformed.metadata().counts(Context(), {buckets})).value().counts == counts);
    for (const GroupId group : groups.all()) {
      const ExpiredPage page = world.run(gateway.metadata().expired(Context(), group, {{}, UINT64_MAX, 10'000})).value();
      for (const ExpiredObject& object : page.objects) indexed.emplace(object.bucket, object.key, object.delete_at);
    }
    CHECK(indexed == expected);
  }

  // The common prefix that stands for the key; empty: none.
  template <class Request>
  static std::string folded(const Request& request, const std::string& key) {
    const std::size_t at = request.delimiter.empty() ? std::string::npos : key.find(request.delimiter, request.prefix.size());
    return at == std::string::npos ? "" : key.substr(0, at + request.delimiter.size());
  }

  void check_objects(BucketId bucket) {
    ListRequest request = list_of(bucket, any_text(0, 1), any_text(0, 1), 1 + below(5));
    request.after = any_text(0, 2);
    request.before = any_text(0, 2);
    request.reverse = below(2) == 0;
    request.exact_after = true;
    CAPTURE(request.prefix, request.delimiter, request.after, request.before, request.reverse, request.limit);
    std::set<std::string> names;
    for (const ListedVersion& version : all_versions(bucket)) {
      const std::string& key = version.key;
      const bool within =
          key.starts_with(request.prefix) && key > request.after && (request.before.empty() || key < request.before);
      const std::string common = within ? folded(request, key) : "";
      if (within && version.current && !version.delete_marker) names.insert(common.empty() ? key : common);
    }
    names.erase(request.after);
    Entries listed;
    for (bool more = true; more;) {
      const ObjectPage page = list(request);
      Entries keys, merged;
      for (const ListedObject& object : page.objects) keys.push_back(object.key);
      const auto first = [&](const std::string& a, const std::string& b) { return request.reverse ? a > b : a < b; };
      std::ranges::merge(keys, page.common_prefixes, std::back_inserter(merged), first);
      listed.insert(listed.end(), merged.begin(), merged.end());
      more = page.truncated;
      REQUIRE((more ? merged.size() == request.limit : merged.size() <= request.limit));
      REQUIRE(listed.size() <= names.size());
      (request.reverse ? request.before : request.after) = page.last;
    }
    CHECK(listed == (request.reverse ? Entries(names.rbegin(), names.rend()) : Entries(names.begin(), names.end())));
  }

  static std::string describe(const ListedVersion& version) {
    return fmt::format("{} {} {} {}", version.key, version.version_id, version.current, version.superseded);
  }

  void check_versions(BucketId bucket) {
    ListVersionsRequest request;
    request.bucket = bucket;
    request.prefix = any_text(0, 1);
    request.delimiter = any_text(0, 1);
    request.before = any_text(0, 2);
    request.reverse = below(4) != 0;
    request.limit = 1 + below(5);
    CAPTURE(request.prefix, request.delimiter, request.before, request.reverse, request.limit);
    Entries versions, prefixes, listed_versions, listed_prefixes;
    for (const ListedVersion& version : all_versions(bucket)) {
      if (!version.key.starts_with(request.prefix) || (!request.before.empty() && version.key >= request.before)) continue;
      const std::string common = folded(request, version.key);
      if (common.empty())
        versions.push_back(describe(version));
      else if (prefixes.empty() || prefixes.back() != common)
        prefixes.push_back(common);
    }
    for (bool more = true; more;) {
      const VersionPage page = world.run(gateway.metadata().list_versions(Context(), request)).value();
      for (const ListedVersion& version : page.versions) listed_versions.push_back(describe(version));
      listed_prefixes.insert(listed_prefixes.end(), page.common_prefixes.begin(), page.common_prefixes.end());
      REQUIRE(listed_versions.size() + listed_prefixes.size() <= versions.size() + prefixes.size());
      more = page.truncated;
      request.key_marker = page.next_key_marker;
      request.version_marker = page.next_version_marker;
    }
    if (request.reverse) {
      std::ranges::reverse(versions);
      std::ranges::reverse(prefixes);
    }
    CHECK(listed_versions == versions);
    CHECK(listed_prefixes == prefixes);
  }

  std::optional<GroupId> pending;
  bool carried_out = false;
};

}  // namespace

TEST_CASE("counts, expiry and listings in both directions agree with the versions through splits and a raised level") {
  const int seed = GENERATE(range(1, 9));
  CAPTURE(seed);
  SwiftModelWorld w(seed);
  const std::vector<BucketId> buckets{w.make_bucket("plain"), w.make_bucket("versioned"), w.make_bucket("mixed")};
  for (int step = 0; step < 400; ++step) {
    CAPTURE(step);
    if (step == (seed - 1) * 20) w.upgrade();
    const std::size_t which = w.below(buckets.size());
    const Versioning versioning = which < 2 ? static_cast<Versioning>(which) : static_cast<Versioning>(1 + w.below(2));
    w.change(buckets[which], versioning);
    if (w.below(8) == 0) w.divide(buckets[which]);
    if (!w.is_upgraded || step % 5 != 0) continue;
    w.check_counts_and_expiry(buckets);
    w.check_objects(buckets[which]);
    w.check_versions(buckets[which]);
  }
  CHECK(w.groups.all().size() > 2);
}

TEST_CASE("old objects are counted once, whatever is written and split while they are counted") {
  SwiftModelWorld w;
  const BucketId first = w.make_bucket("first");
  const BucketId large = w.make_bucket("large");
  w.commit(put(first, "k", "x"));
  put_old_objects(large, [&](Command command) { w.groups.at(0).apply(std::move(command)); });
  w.upgrade();
  CHECK(w.count(first) == BucketCount{1, 1});
  CHECK_FALSE(w.count(large).complete);
  w.commit(remove(large, "0100000"));  // counted already
  w.commit(remove(large, "0110040"));  // not yet
  w.groups.split(large, GENERATE("0105000", "0110020"));
  for (const char* key : {"00", "0110010a", "z"}) {
    w.commit(put(large, key, "123"));
    for (const GroupId group : w.groups.all()) w.groups.at(group).apply(count_current(7));
  }
  CHECK_FALSE(w.count(large).complete);
  for (const GroupId group : w.groups.all()) CHECK_FALSE(w.groups.at(group).apply(count_current(1000)).more());
  CHECK(w.count(large) == BucketCount{kOldObjects + 1, 2 * (kOldObjects - 2) + 9});
}

TEST_CASE("no count or expiry row is left where a bucket was deleted or split off") {
  SwiftModelWorld w;
  w.upgrade();
  const BucketId deleted = w.make_bucket("deleted");
  const BucketId moved = w.make_bucket("moved");
  for (const BucketId bucket : {deleted, moved}) w.commit(expiring(put(bucket, "x", "x"), 1));
  const GroupId child = w.groups.split(deleted, "m");
  w.commit(remove(deleted, "x"));
  REQUIRE(w.commit(delete_bucket("deleted")).outcome() == APPLIED);
  for (const GroupId group : w.groups.all()) w.groups.trim(group);
  const auto rows = [&](GroupId group, const std::string& kind) {
    int found = 0;
    const auto scan = w.groups.at(group).store().iterate(Table::other, keys::successor(kind));
    for (scan->seek(kind); scan->valid(); scan->next()) ++found;
    return found;
  };
  for (const std::string& kind : {keys::all_counts(), keys::expiry_from(0).substr(0, 1)}) {
    CHECK(rows(kRootGroup, kind) == 0);
    CHECK(rows(child, kind) == 1);
  }
}

}  // namespace gabion::metadata::test
