#include "maintenance/keys/rewrap.h"

#include "common/log.h"
#include "gateway/data/group_walk.h"
#include "gateway/data/keys/key_edits.h"
#include "maintenance/keys/destroyer.h"
#include "metadata/lineage.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kKeysWrappedPerPage = 256;
constexpr int kKeysAtOnce = 64;  // in one command, which the group applies in one piece
constexpr Duration kTellInterval = std::chrono::seconds(5);
constexpr Duration kAbandonedInterval = std::chrono::hours(1);
constexpr std::size_t kAbandonedMax = 1000;  // that wait until there is another reason to go through everything

Error rewrapping_interrupted() { return {Errc::cancelled, "rewrapping was interrupted"}; }

task<Result<int>> count_merges(metadata::Metadata& metadata, Context ctx) {
  const auto current = co_await metadata.cluster_state(ctx);
  if (!current && current.error().code != Errc::not_found) co_return current.error();
  co_return current ? metadata::merged_groups(current->state) : 0;
}

}  // namespace

Rewrapper::Rewrapper(metadata::Metadata& metadata, KeyStore& keys, Clock& clock, RewrapOptions options)
    : Periodic(clock, {"key-rotation", "key rotation interrupted, will retry", options.interval, on_leader(options.works_here)}),
      metadata_(metadata), keys_(keys), clock_(clock), options_(std::move(options)) {}

void Rewrapper::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_keys_rewrapped_total", "Data keys rewrapped with a newer version of their key.", "", rewrapped_);
  registry.add("gabion_key_versions_destroyed_total", "Key versions destroyed because they were no longer in use.", "",
               versions_destroyed_);
}

task<Result<void>> Rewrapper::step(Context ctx) {
  CO_CHECK(co_await run_once(ctx));
  co_return Result<void>();
}

task<Result<void>> Rewrapper::run_once(Context ctx) {
  CO_CHECK(co_await keys_.catch_up(ctx));
  CO_CHECK(co_await destroy_due(ctx));
  CO_CHECK(co_await keys_.align_bucket_keys(ctx));
  CO_CHECK(co_await find_abandoned(ctx));
  const Versions old = retired();
  std::erase_if(unused_, [&old](const auto& entry) { return !old.contains(entry.first); });
  Versions settled;
  for (const auto& [version, since] : unused_) {
    if (since + options_.settle <= clock_.now()) settled.insert(version);
  }
  if (unused_.size() == old.size() && settled.empty()) co_return Result<void>();
  const TimePoint begun = clock_.now();
  CO_TRY(const int merges_before, co_await count_merges(metadata_, ctx));
  CO_CHECK(co_await fence(ctx, settled));
  CO_TRY(const Versions met, co_await walk(ctx));
  // The walk does not notice a group that was both split off and merged back meanwhile.
  CO_TRY(const int merges, co_await count_merges(metadata_, ctx));
  if (merges != merges_before) co_return Error(Errc::conflict, "key ranges were merged meanwhile");
  for (const auto& version : old) {
    if (met.contains(version)) {
      unused_.erase(version);
    } else if (!settled.contains(version)) {
      unused_.try_emplace(version, begun);
    } else {
      CO_CHECK(co_await let_go(ctx, version));
    }
  }
  co_return Result<void>();
}

task<Result<void>> Rewrapper::let_go(Context ctx, KeyStore::WrappedBy version) {
  if (abandoned_.erase(version) != 0) {
    // If it was rotated since, what was under this version is under the next.
    const KnownKeyPtr known = keys_.known()->find(version.key);
    if (!known || known->newest() == version.version) co_return co_await keys_.forget(ctx, version.key);
  }
  const auto edit = [this, version](KeyRecord& key) { return destroy_version(key, version.version, clock_.wall()); };
  CO_CHECK(co_await keys_.change(ctx, version.key, edit));
  versions_destroyed_.add();
  LOG(info, "keys", "an old version of a key was destroyed", field("key", version.key.to_hex()),
      field("version", version.version));
  co_return Result<void>();
}

task<Result<void>> Rewrapper::find_abandoned(Context ctx) {
  if (looked_for_abandoned_ != TimePoint() && clock_.now() - looked_for_abandoned_ < kAbandonedInterval) co_return Result<void>();
  const auto known = keys_.known();  // from before the buckets are asked for, so that none is thought gone that is yet to come
  CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
  looked_for_abandoned_ = clock_.now();
  std::set<metadata::BucketId> there;
  for (const metadata::Bucket& bucket : buckets) there.insert(bucket.id());
  abandoned_.clear();
  for (const auto& [id, key] : known->keys) {
    const bool gone = key->record.bucket() != 0 && !there.contains(key->record.bucket());
    if (gone && key->record.state() != KEY_DESTROYED && key->versions.size() == 1) abandoned_.insert({id, key->newest()});
  }
  co_return Result<void>();
}

task<Result<void>> Rewrapper::destroy_due(Context ctx) {
  const auto known = keys_.known();
  for (const auto& [id, key] : known->keys) {
    const auto due = [this](const KeyRecord& record) {
      return record.state() == KEY_PENDING_DELETION && record.delete_at_us() <= clock_.believed();
    };
    if (!due(key->record)) continue;
    if (const auto allowed = co_await check_locks(ctx, metadata_, key->record.tenant()); !allowed) {
      LOG(warn, "keys", "key destruction is postponed",
          field("key", name_of(key->record)), field("why", allowed.error().message));
      continue;
    }
    // Unless the deletion was cancelled in the last moment.
    const auto edit = [this, due](KeyRecord& record) { return due(record) ? destroy(record, clock_.wall()) : Result<void>(); };
    CO_CHECK(co_await keys_.change(ctx, id, edit));
    LOG(info, "keys", "a key was destroyed at the end of its waiting period", field("key", name_of(key->record)));
  }
  co_return Result<void>();
}

Rewrapper::Versions Rewrapper::retired() const {
  Versions out;
  const auto known = keys_.known();
  for (const auto& [id, key] : known->keys) {
    for (const KeyVersion& version : key->record.versions()) {
      if (!version.material().empty() && version.number() != key->newest()) out.insert({id, version.number()});
    }
  }
  if (!out.empty() || abandoned_.size() >= kAbandonedMax) out.insert(abandoned_.begin(), abandoned_.end());
  return out;
}

task<Result<Rewrapper::Versions>> Rewrapper::walk(Context ctx) {
  Versions met;
  progress_ = {};
  progress_.set_begun_us(clock_.wall());
  GroupWalk groups(metadata_);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) break;
    CO_CHECK(co_await walk_group(ctx, *group, met));
  }
  CO_CHECK(co_await tell(ctx, true));
  co_return met;
}

// One that cannot be opened keeps its version, as somebody may know better.
void Rewrapper::add(const metadata::Metadata::ListedManifest& entry, Keys& keys, Versions& met) const {
  const std::string& wrapped = entry.manifest.wrapped_key();
  if (wrapped.empty()) return;
  auto anew = keys_.rewrap(wrapped);
  const auto by = keys_.wrapped_by(wrapped);
  if (by && abandoned_.contains(*by)) met.insert(*by);
  if (anew && anew->empty()) return;
  if (by) met.insert(*by);
  if (!anew) {
    LOG(warn, "keys", "cannot rewrap a data key", field("manifest", entry.id), field("error", anew.error().message));
    return;
  }
  auto& key = *keys.Add();
  key.set_manifest(entry.id);
  key.set_from(wrapped);
  key.set_to(*std::move(anew));
}

task<Result<void>> Rewrapper::walk_group(Context ctx, metadata::GroupId group, Versions& met) {
  for (metadata::ManifestId last = 0;;) {
    if (stopping()) co_return rewrapping_interrupted();
    CO_TRY(const auto page, co_await metadata_.manifests(ctx, group, last, kKeysWrappedPerPage));
    if (page.empty()) co_return Result<void>();
    last = page.back().id;
    metadata::Command command;
    command.set_group(group);
    auto& keys = *command.mutable_rewrap_keys()->mutable_keys();
    for (std::size_t i = 0; i < page.size(); ++i) {
      add(page[i], keys, met);
      if (keys.empty() || (keys.size() < kKeysAtOnce && i + 1 < page.size())) continue;
      const int count = keys.size();
      CO_CHECK(co_await metadata_.commit(ctx, command));
      rewrapped_.add(static_cast<std::uint64_t>(count));
      progress_.set_rewrapped(progress_.rewrapped() + static_cast<std::uint64_t>(count));
      keys.Clear();
    }
    progress_.set_seen(progress_.seen() + page.size());
    if (clock_.now() - told_ >= kTellInterval) CO_CHECK(co_await tell(ctx, false));
  }
}

task<Result<void>> Rewrapper::fence(Context ctx, const Versions& versions) {
  metadata::Command command;
  auto& fences = *command.mutable_fence_keys()->mutable_fences();
  for (const auto& by : versions) {
    auto& added = *fences.Add();
    added.set_key(std::string(by.key.raw()));
    added.set_oldest(by.version + 1);
    if (fences.size() < kKeysAtOnce && by != *versions.rbegin()) continue;
    CO_CHECK(co_await commit_everywhere(ctx, command));
    fences.Clear();
  }
  co_return Result<void>();
}

// A group that is split off before its parent has the command is found by the walk; a later one inherits what it did.
task<Result<void>> Rewrapper::commit_everywhere(Context ctx, metadata::Command command) {
  GroupWalk groups(metadata_);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) co_return Result<void>();
    command.set_group(*group);
    CO_TRY(const auto result, co_await metadata_.commit(ctx, command));
    if (result.outcome() != metadata::APPLIED) co_return Error(Errc::unavailable, "a group rejected the fence of a key");
  }
}

task<Result<void>> Rewrapper::tell(Context ctx, bool ended) {
  told_ = clock_.now();
  progress_.set_ended(ended);
  co_return co_await keys_.write(ctx, std::string(kRewrappingRecord), progress_.SerializeAsString());
}

}  // namespace gabion::gateway::data
