// Versions: random commands against a naive model, over groups that are split, and what locks forbid.
#include <catch2/generators/catch_generators_range.hpp>

#include <deque>

#include "tests/unit/metadata/group_machine.h"
#include "tests/unit/metadata/random_commands.h"

namespace gabion::metadata::test {
namespace {

constexpr BucketId kBucket = 1;

// A version as clients know it.
struct KnownVersion {
  std::string id, etag;
  bool marker = false;
  std::uint64_t modified = 0;
  friend bool operator==(const KnownVersion&, const KnownVersion&) = default;
};

KnownVersion known(const Version& version) {
  return {version.version_id(), version.etag(), version.delete_marker(), version.modified_us()};
}

// Each key's versions, the newest first.
class Model {
 public:
  using Versions = std::deque<KnownVersion>;

  void put(const std::string& key, const Version& version) {
    Versions& all = keys_[key];
    if (version.version_id().empty()) erase(all, "");
    all.push_front(known(version));
  }
  void remove(const std::string& key, const std::string& id) {
    erase(keys_[key], id);
    if (keys_[key].empty()) keys_.erase(key);
  }
  const std::map<std::string, Versions>& keys() const { return keys_; }
  const KnownVersion* current(const std::string& key) const {
    const auto found = keys_.find(key);
    return found == keys_.end() ? nullptr : &found->second.front();
  }

 private:
  static void erase(Versions& all, const std::string& id) {
    std::erase_if(all, [&](const KnownVersion& each) { return each.id == id; });
  }
  std::map<std::string, Versions> keys_;
};

// One entry of a listing as text: versions with all that is told of them, common prefixes.
std::string entry(const std::string& key, const KnownVersion& version, bool current, std::uint64_t superseded) {
  return fmt::format("{} {} {} {} {} {} {}", key, version.id.empty() ? "null" : std::to_string(load_be64(version.id.data())),
                     version.etag, version.marker, version.modified, current, superseded);
}

std::vector<std::string> naive(const Model& model, const std::string& prefix, const std::string& delimiter) {
  std::vector<std::string> out;
  for (const auto& [key, versions] : model.keys()) {
    if (!key.starts_with(prefix)) continue;
    const auto at = delimiter.empty() ? std::string::npos : key.find(delimiter, prefix.size());
    if (at != std::string::npos) {
      const std::string common = ">" + key.substr(0, at + delimiter.size());
      if (out.empty() || out.back() != common) out.push_back(common);
      continue;
    }
    std::uint64_t superseded = 0;
    for (const KnownVersion& version : versions) {
      out.push_back(entry(key, version, superseded == 0, superseded));
      superseded = version.modified;
    }
  }
  return out;
}

// The keys of one bucket in groups that are split now and then.
class Keys {
 public:
  explicit Keys(Rng& rng) : rng_(rng) {
    groups_.emplace_back();
    groups_[0].apply(create_bucket("b"));
  }
  GroupMachine& owner(const std::string& key) {
    const auto owns = [&](GroupMachine& group) { return group.range().owns(kBucket, key); };
    return *std::find_if(groups_.begin(), groups_.end(), owns);
  }
  void split(const std::string& key) {
    const std::string at = keys::rows_from(kBucket, key);
    GroupMachine& parent = owner(key);
    if (at <= parent.range().from || groups_.size() == 3) return;
    const auto number = static_cast<GroupId>(groups_.size());
    GroupMachine child = parent.split(number, at);
    child.apply(open_bucket(kBucket, groups_[0].apply(raise_bucket(kBucket)).bucket().generation()));
    groups_.push_back(std::move(child));
  }
  void trim() {
    for (GroupMachine& group : groups_) group.trim(static_cast<std::uint32_t>(1 + rng_.below(9)));
  }

  // All pages of all groups put together, in the order of the keys.
  std::vector<std::string> list(const std::string& prefix, const std::string& delimiter, std::size_t limit) {
    std::vector<const GroupMachine*> in_order;
    for (const GroupMachine& group : groups_) in_order.push_back(&group);
    std::sort(in_order.begin(), in_order.end(), [](auto* a, auto* b) { return a->range().from < b->range().from; });
    std::vector<std::string> out;
    ListVersionsRequest request;
    request.bucket = kBucket;
    request.prefix = prefix;
    request.delimiter = delimiter;
    request.limit = limit;
    for (const GroupMachine* group : in_order) {
      request.range_from = group->range().from;
      request.range_to = group->range().to;
      for (bool more = true; more;) {
        const VersionPage page = reads::list_versions(group->state(), request).value();
        REQUIRE(page.versions.size() + page.common_prefixes.size() <= limit);
        append(page, out);
        more = page.truncated;
        if (page.next_key_marker.empty()) continue;
        request.key_marker = page.next_key_marker;
        request.version_marker = page.next_version_marker;
      }
      request.version_marker.reset();
    }
    return out;
  }
  std::vector<GroupMachine>& groups() { return groups_; }

 private:
  static void append(const VersionPage& page, std::vector<std::string>& out) {
    auto prefix = page.common_prefixes.begin();
    for (const ListedVersion& listed : page.versions) {
      for (; prefix != page.common_prefixes.end() && *prefix < listed.key; ++prefix) out.push_back(">" + *prefix);
      const KnownVersion version{listed.version_id, listed.etag, listed.delete_marker, listed.modified};
      out.push_back(entry(listed.key, version, listed.current, listed.superseded));
    }
    for (; prefix != page.common_prefixes.end(); ++prefix) out.push_back(">" + *prefix);
  }

  Rng& rng_;
  std::vector<GroupMachine> groups_;
};

class Trial {
 public:
  explicit Trial(std::uint32_t seed) : rng_(seed), keys_(rng_) {}

  void step() {
    if (rng_.below(40) == 0) versioning_ = rng_.below(3) == 0 ? VERSIONING_SUSPENDED : VERSIONING_ENABLED;
    switch (rng_.below(8)) {
      case 0:
      case 1:
      case 2: return put();
      case 3:
      case 4: return remove(1);
      case 5: return remove(1 + rng_.below(6));
      case 6: return complete();
      default: return;
    }
  }
  void check() {
    const std::string prefix = rng_.below(2) == 0 ? "" : key().substr(0, 1);
    const std::string delimiter = rng_.below(2) == 0 ? "" : "/";
    REQUIRE(keys_.list(prefix, delimiter, 1 + rng_.below(7)) == naive(model_, prefix, delimiter));
    for (const auto& [key, versions] : model_.keys()) {
      const GroupMachine& group = keys_.owner(key);
      const auto object = group.object(kBucket, key);
      REQUIRE(object.has_value() == !versions.front().marker);
      if (object) REQUIRE(known(object->version) == versions.front());
      for (const KnownVersion& version : versions) {
        const auto found = reads::version(group.state(), kBucket, key, version.id, Metadata::With::manifest, ReadMode::wait);
        REQUIRE(found.has_value());
        REQUIRE(known(found->version) == version);
      }
    }
    check_objects();
  }
  void split() {
    keys_.split(key());
    if (rng_.below(2) == 0) keys_.trim();
  }
  void finish() {
    keys_.trim();
    check();
    for (GroupMachine& group : keys_.groups()) check_references(group.store());
    remove_everything();
    for (GroupMachine& group : keys_.groups()) {
      CHECK(group.totals().objects == 0);
      CHECK(count_rows(group.store(), Table::objects, "") == 0);
      CHECK(count_rows(group.store(), Table::other, "n") == 0);
    }
  }

 private:
  std::string key() { return std::string(1, static_cast<char>('a' + rng_.below(4))) + (rng_.below(3) == 0 ? "/x" : ""); }

  void put() {
    Command command = test::put(kBucket, key(), "text " + std::to_string(++texts_));
    command.mutable_put_object()->set_versioning(versioning_);
    const std::string name = command.put_object().key();
    const CommandResult result = keys_.owner(name).apply(std::move(command));
    REQUIRE(result.outcome() == APPLIED);
    REQUIRE(result.version().version_id().empty() == (versioning_ != VERSIONING_ENABLED));
    model_.put(name, result.version());
  }
  void complete() {
    const std::string name = key(), id = "upload " + std::to_string(++texts_);
    GroupMachine& group = keys_.owner(name);
    group.apply(create_upload(kBucket, name, id));
    group.apply(put_part(kBucket, name, id, 1, id, 10));
    Command command = test::complete(kBucket, name, id, {{1, id}});
    command.mutable_complete_upload()->set_versioning(versioning_);
    const CommandResult result = group.apply(std::move(command));
    REQUIRE(result.outcome() == APPLIED);
    model_.put(name, result.version());
  }

  DeleteObject deletion() {
    DeleteObject out;
    out.set_bucket(kBucket);
    out.set_key(key());
    out.set_versioning(versioning_);
    const auto found = model_.keys().find(out.key());
    if (rng_.below(4) != 0 && found != model_.keys().end()) {
      out.set_version_id(found->second[rng_.below(found->second.size())].id);
    }
    if (rng_.below(10) == 0) out.set_version_id(rng_.below(2) == 0 ? "" : std::string(8, 'x'));
    return out;
  }
  // Many at once, as far as one group has them.
  void remove(std::size_t count) {
    Command command;
    DeleteObjects& all = *command.mutable_delete_objects();
    GroupMachine* group = nullptr;
    for (std::size_t i = 0; i < count; ++i) {
      DeleteObject next = deletion();
      GroupMachine& owner = keys_.owner(next.key());
      if (group != nullptr && group != &owner) continue;
      group = &owner;
      *all.add_objects() = std::move(next);
    }
    CommandResult result;
    if (all.objects_size() == 1 && rng_.below(2) == 0) {
      Command single;
      *single.mutable_delete_object() = all.objects(0);
      *result.add_each() = group->apply(std::move(single));
    } else {
      result = group->apply(command);
    }
    for (const bool versions : {true, false}) {
      for (int i = 0; i < all.objects_size(); ++i) {
        if (all.objects(i).has_version_id() == versions) note(all.objects(i), result.each(i));
      }
    }
  }
  void note(const DeleteObject& object, const CommandResult& result) {
    REQUIRE(result.outcome() == APPLIED);
    if (object.has_version_id()) {
      model_.remove(object.key(), object.version_id());
    } else if (object.versioning() != VERSIONING_NEVER) {
      REQUIRE(result.version().delete_marker());
      model_.put(object.key(), result.version());
    } else {
      model_.remove(object.key(), "");
    }
  }

  // Deleted keys are not listed, nor common prefixes that have no others.
  void check_objects() {
    for (GroupMachine& group : keys_.groups()) {
      ListRequest request;
      request.bucket = kBucket;
      request.delimiter = "/";
      request.limit = 1 + rng_.below(3);
      request.range_from = group.range().from;
      request.range_to = group.range().to;
      std::set<std::string> listed, expected;
      for (bool more = true; more;) {
        const ObjectPage page = reads::list_objects(group.state(), request).value();
        REQUIRE((page.truncated ? page.objects.size() + page.common_prefixes.size() == request.limit : true));
        for (const auto& object : page.objects) listed.insert(object.key);
        listed.insert(page.common_prefixes.begin(), page.common_prefixes.end());
        request.after = page.last;
        more = page.truncated;
      }
      for (const auto& [key, versions] : model_.keys()) {
        if (versions.front().marker || !group.range().owns(kBucket, key)) continue;
        expected.insert(key.substr(0, key.find('/') == std::string::npos ? key.size() : key.find('/') + 1));
      }
      REQUIRE(listed == expected);
    }
  }
  void remove_everything() {
    for (const auto& [key, versions] : model_.keys()) {
      Command command;
      for (const KnownVersion& version : versions) {
        DeleteObject& object = *command.mutable_delete_objects()->add_objects();
        object.set_bucket(kBucket);
        object.set_key(key);
        object.set_version_id(version.id);
      }
      keys_.owner(key).apply(std::move(command));
    }
  }

  SeededRng rng_;
  Keys keys_;
  Model model_;
  Versioning versioning_ = VERSIONING_NEVER;
  int texts_ = 0;
};

Command change(const std::string& key, const std::string& id) {
  Command command;
  command.mutable_change_version()->set_bucket(kBucket);
  command.mutable_change_version()->set_key(key);
  command.mutable_change_version()->set_version_id(id);
  return command;
}

Command retention(const std::string& id, LockMode mode, std::uint64_t until, bool bypass = false) {
  Command command = change("k", id);
  command.mutable_change_version()->mutable_retention()->set_mode(mode);
  command.mutable_change_version()->mutable_retention()->set_until_us(until);
  command.mutable_change_version()->set_bypass_governance(bypass);
  return command;
}

Command removal(const std::string& id, std::uint64_t now, bool bypass = false) {
  Command command = remove(kBucket, "k");
  command.mutable_delete_object()->set_version_id(id);
  command.mutable_delete_object()->set_bypass_governance(bypass);
  command.set_time_us(now);
  return command;
}

std::string put_locked(GroupMachine& group, LockMode mode, std::uint64_t until) {
  Command command = put(kBucket, "k", "text");
  command.mutable_put_object()->set_versioning(VERSIONING_ENABLED);
  command.mutable_put_object()->mutable_version()->mutable_lock()->set_mode(mode);
  command.mutable_put_object()->mutable_version()->mutable_lock()->set_until_us(until);
  return group.apply(command).version().version_id();
}

}  // namespace

TEST_CASE("versions agree with a naive model through puts, deletions, suspensions and splits") {
  const std::uint32_t seed = GENERATE(Catch::Generators::range(1u, 31u));
  CAPTURE(seed);
  Trial trial(seed);
  for (int i = 0; i < 400; ++i) {
    trial.step();
    if (i % 150 == 149) trial.split();
    if (i % 8 == 0) trial.check();
  }
  trial.finish();
}

TEST_CASE("a locked version goes when its time is over, or by who may bypass governance") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  const std::string governed = put_locked(group, LOCK_GOVERNANCE, 1000);
  const std::string strict = put_locked(group, LOCK_COMPLIANCE, 2000);
  CHECK(group.apply(removal(governed, 999)).detail() == "GOVERNANCE");
  CHECK(group.apply(removal(strict, 999, true)).detail() == "COMPLIANCE");
  // Nothing forbids to hide them.
  Command hide = remove(kBucket, "k");
  hide.mutable_delete_object()->set_versioning(VERSIONING_ENABLED);
  CHECK(group.apply(hide).version().delete_marker());
  CHECK(group.outcome(removal(governed, 999, true)) == APPLIED);
  CHECK(group.outcome(removal(strict, 2000)) == APPLIED);
}

TEST_CASE("compliance is never shortened, governance by who may, and a legal hold needs nobody's time") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  const std::string strict = put_locked(group, LOCK_COMPLIANCE, 2'000'000);
  CHECK(group.outcome(retention(strict, LOCK_COMPLIANCE, 1'999'999, true)) == LOCKED);
  CHECK(group.outcome(retention(strict, LOCK_GOVERNANCE, 3'000'000, true)) == LOCKED);
  CHECK(group.outcome(retention(strict, LOCK_NONE, 0, true)) == LOCKED);
  CHECK(group.outcome(retention(strict, LOCK_COMPLIANCE, 3'000'000)) == APPLIED);
  const std::string governed = put_locked(group, LOCK_GOVERNANCE, 2'000'000);
  CHECK(group.outcome(retention(governed, LOCK_GOVERNANCE, 1'000'000)) == LOCKED);
  CHECK(group.outcome(retention(governed, LOCK_NONE, 0, true)) == APPLIED);
  Command hold = change("k", governed);
  hold.mutable_change_version()->set_legal_hold(true);
  CHECK(group.outcome(hold) == APPLIED);
  CHECK(group.apply(removal(governed, UINT64_MAX, true)).detail() == "LEGAL_HOLD");
  hold.mutable_change_version()->set_legal_hold(false);
  CHECK(group.outcome(hold) == APPLIED);
  CHECK(group.outcome(removal(governed, 1)) == APPLIED);
}

TEST_CASE("what a locked null version is replaced by is refused") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  group.apply(put(kBucket, "k", "text"));
  CHECK(group.outcome(retention("", LOCK_COMPLIANCE, 1'000'000)) == APPLIED);
  CHECK(group.outcome(put(kBucket, "k", "other")) == LOCKED);
  CHECK(group.outcome(remove(kBucket, "k")) == LOCKED);
  CHECK(group.object(kBucket, "k")->version.etag() == etag_bytes("text"));
}

TEST_CASE("an upload that was begun with a legal hold is retained as its bucket says") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  Command begin = create_upload(kBucket, "k", "id");
  begin.mutable_create_upload()->mutable_upload()->mutable_attributes()->mutable_lock()->set_legal_hold(true);
  group.apply(begin);
  group.apply(put_part(kBucket, "k", "id", 1, "text", 4));
  Command end = complete(kBucket, "k", "id", {{1, "text"}});
  end.mutable_complete_upload()->mutable_version()->mutable_lock()->set_mode(LOCK_COMPLIANCE);
  end.mutable_complete_upload()->mutable_version()->mutable_lock()->set_until_us(2'000'000);
  const Lock lock = group.apply(end).version().lock();
  CHECK(lock.mode() == LOCK_COMPLIANCE);
  CHECK(lock.until_us() == 2'000'000);
  CHECK(lock.legal_hold());
}

TEST_CASE("any version can be changed but a delete marker") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  const std::string older = put_locked(group, LOCK_NONE, 0);
  put_locked(group, LOCK_NONE, 0);
  Command tag = change("k", older);
  tag.mutable_change_version()->mutable_tags()->add_tags()->set_name("colour");
  CHECK(group.outcome(tag) == APPLIED);
  CHECK(reads::version(group.state(), kBucket, "k", older, Metadata::With::version, ReadMode::wait)->version.tags_size() == 1);
  CHECK(group.object(kBucket, "k")->version.tags_size() == 0);
  CHECK(group.outcome(change("k", "12345678")) == NO_SUCH_VERSION);
  Command hide = remove(kBucket, "k");
  hide.mutable_delete_object()->set_versioning(VERSIONING_ENABLED);
  const std::string marker = group.apply(hide).version().version_id();
  CHECK(group.apply(change("k", marker)).detail() == "delete marker");
}

TEST_CASE("who removes an old version does not remove it when it is the current one again") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  const std::string older = put_locked(group, LOCK_NONE, 0);
  const std::string newer = put_locked(group, LOCK_NONE, 0);
  Command expire = removal(older, 1);
  expire.mutable_delete_object()->set_if_noncurrent(true);
  CHECK(group.outcome(removal(newer, 1)) == APPLIED);
  CHECK(group.outcome(expire) == STALE);
  put_locked(group, LOCK_NONE, 0);
  CHECK(group.outcome(expire) == APPLIED);
}

TEST_CASE("a listing of objects passes by the older versions of a key") {
  GroupMachine group;
  group.apply(create_bucket("b"));
  for (int i = 0; i < 300; ++i) put_locked(group, LOCK_NONE, 0);
  group.apply(put(kBucket, "z", "last"));
  ListRequest request;
  request.bucket = kBucket;
  const ObjectPage page = reads::list_objects(group.state(), request).value();
  CHECK(page.objects.size() == 2);
  CHECK_FALSE(page.truncated);
}

}  // namespace gabion::metadata::test
