// What Destroyer sees to beyond deleting objects: that nobody can open what old copies of the metadata have of their data keys,
// and that it is known when their blocks are erased.
#include <algorithm>
#include <set>

#include "gateway/data/group_walk.h"
#include "maintenance/keys/destroyer.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kReadsAtOnce = 64;
constexpr std::size_t kDoomedPage = 1000;
// Of one order, for a record of bounded size. What is beyond it goes with the older versions of its keys.
constexpr int kManifestsNoted = 50'000;
// Clocks of nodes differ, and what drives say is heard a while later.
constexpr WallMicros kSlack = 60 * 1'000'000ull;

void note(google::protobuf::RepeatedPtrField<KeyUpTo>& keys, const KeyId& met) {
  const bool known = std::any_of(keys.begin(), keys.end(), [&](const KeyUpTo& key) { return key.id() == met.raw(); });
  if (!known) keys.Add()->set_id(std::string(met.raw()));
}

// A copy is under the key above those of the buckets. Old metadata has its data key under that of its first bucket too, and
// nothing says which one that was.
void note_keys_below(google::protobuf::RepeatedPtrField<KeyUpTo>& met, const KnownKeys& known) {
  std::set<std::string, std::less<>> noted;
  for (const KeyUpTo& key : met) noted.insert(key.id());
  for (const auto& [id, key] : known.keys) {
    const bool is_below = noted.contains(key->record.above()) && key->record.state() != KEY_DESTROYED;
    if (is_below && !noted.contains(id.raw())) met.Add()->set_id(std::string(id.raw()));
  }
}

// Those of buckets go a moment after the one above them.
bool has_material(const KnownKeys& known, const KeyUpTo& up_to) {
  const auto id = KeyId::from_raw(up_to.id());
  const KnownKeyPtr key = id ? known.find(*id) : nullptr;
  if (!key) return false;
  if (key->record.state() == KEY_DESTROYED) {
    return std::any_of(known.keys.begin(), known.keys.end(), [&](const auto& entry) {
      return entry.second->record.above() == up_to.id() && entry.second->record.state() != KEY_DESTROYED;
    });
  }
  return std::any_of(key->record.versions().begin(), key->record.versions().end(), [&](const KeyVersion& version) {
    return version.number() <= up_to.version() && !version.material().empty();
  });
}

}  // namespace

task<Result<Destroyer::DataKeys>> Destroyer::find_data_keys(Context ctx, const metadata::DeleteObject& object) {
  DataKeys out;
  const auto found = co_await metadata_.version(ctx, object.bucket(), object.key(), object.version_id(),
                                                metadata::Metadata::With::manifest);
  if (!found && found.error().code != Errc::not_found) co_return found.error();
  if (!found || found->version.manifest() == 0) co_return out;
  if (found->manifest.slices().empty()) out.emplace_back(found->version.manifest(), found->manifest.wrapped_key());
  std::set<metadata::ManifestId> leaves;
  for (const metadata::Slice& slice : found->manifest.slices()) leaves.insert(slice.manifest());
  for (const metadata::ManifestId id : leaves) {
    const auto leaf = co_await metadata_.manifest(ctx, found->group, id);
    if (!leaf && leaf.error().code != Errc::not_found) co_return leaf.error();
    if (leaf) out.emplace_back(id, leaf->wrapped_key());
  }
  co_return out;
}

task<Result<void>> Destroyer::note_keys(Context ctx, Destruction& what, const metadata::DeleteObjects& objects) {
  const std::size_t before = what.ByteSizeLong();
  for (int first = 0; first < objects.objects_size(); first += kReadsAtOnce) {
    std::vector<task<Result<DataKeys>>> reads;
    const int end = std::min<int>(objects.objects_size(), first + kReadsAtOnce);
    for (int i = first; i < end; ++i) reads.push_back(find_data_keys(ctx, objects.objects(i)));
    const auto found = co_await gather(std::move(reads));
    for (const auto& one : found) {
      if (!one) co_return one.error();
      for (const auto& [manifest, wrapped] : *one) {
        if (const auto by = keys_.wrapped_by(wrapped); by && !keys_.is_destroyed(wrapped)) note(*what.mutable_met(), by->key);
        if (!what.object().empty() && what.noted_size() < kManifestsNoted) what.add_noted(manifest);
      }
    }
  }
  if (!what.object().empty() && !what.object().ends_with('/') && metadata::is_disk(what.bucket_number())) {
    for (const metadata::DeleteObject& object : objects.objects()) {
      const auto file =
          co_await metadata_.version(ctx, object.bucket(), object.key(), object.version_id(), metadata::Metadata::With::version);
      if (!file && file.error().code != Errc::not_found) co_return file.error();
      if (!file || what.nodes_size() == kManifestsNoted) continue;
      if (std::ranges::count(what.nodes(), file->version.entry().node()) == 0) what.add_nodes(file->version.entry().node());
    }
  }
  if (what.ByteSizeLong() != before) CO_CHECK(co_await save(ctx, what));
  co_return Result<void>();
}

task<Result<void>> Destroyer::find_erased_manifests(Context ctx, Destruction& what) {
  if (what.noted().empty()) co_return Result<void>();
  std::set<metadata::ManifestId> gone(what.noted().begin(), what.noted().end());
  GroupWalk groups(metadata_);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) break;
    for (auto id = gone.begin(); id != gone.end();) {
      const auto there = co_await metadata_.manifest(ctx, *group, *id);
      if (!there && there.error().code != Errc::not_found) co_return there.error();
      if (there) what.set_shared_bytes(what.shared_bytes() + there->size());
      id = there ? gone.erase(id) : std::next(id);
    }
  }
  what.clear_noted();
  for (const metadata::ManifestId id : gone) what.add_manifests(id);
  co_return co_await save(ctx, what, gone.empty() ? KeyStore::Traces::none : KeyStore::Traces::left);
}

// What was deleted was under the versions that are noted here, also when its keys were wrapped anew in the last moment: each is
// rotated once, whoever goes on with the order.
task<Result<void>> Destroyer::rotate_keys(Context ctx, Destruction& what) {
  if (what.met_size() != 0) {
    CO_CHECK(co_await keys_.catch_up(ctx));
    note_keys_below(*what.mutable_met(), *keys_.known());
    for (const KeyUpTo& met : what.met()) {
      const auto id = KeyId::from_raw(met.id());
      const KnownKeyPtr key = id ? keys_.known()->find(*id) : nullptr;
      if (!key) continue;
      *what.add_keys() = met;
      what.mutable_keys()->rbegin()->set_version(key->newest());
    }
    what.clear_met();
    CO_CHECK(co_await save(ctx, what));
  }
  for (const KeyUpTo& up_to : what.keys()) {
    const auto id = KeyId::from_raw(up_to.id());
    const KnownKeyPtr key = id ? keys_.known()->find(*id) : nullptr;
    const bool due = key && key->record.state() != KEY_DESTROYED && key->newest() == up_to.version();
    if (due) CO_CHECK(co_await keys_.rotate(ctx, *id, KeyStore::Rotation::alone));
  }
  co_return Result<void>();
}

// No node wraps by a master key before all have it. So this one knows the last that can have wrapped them, whatever clocks say.
bool Destroyer::note_master_keys(Destruction& what) const {
  const auto known = keys_.known();
  const auto is_left = [&known](const KeyUpTo& up_to) { return has_material(*known, up_to); };
  if (std::any_of(what.keys().begin(), what.keys().end(), is_left)) return false;
  if (std::any_of(what.own().begin(), what.own().end(), is_left)) return false;
  for (const std::string& name : keys_.master_key_names()) what.add_master_keys(name);
  return true;
}

task<Result<bool>> Destroyer::has_doomed(Context ctx, const Destruction& what) {
  GroupWalk groups(metadata_);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) co_return false;
    for (metadata::ManifestId last = 0;;) {
      CO_TRY(const auto page, co_await metadata_.doomed(ctx, *group, last, kDoomedPage));
      if (page.empty()) break;
      for (const metadata::Doomed& doomed : page) {
        if (doomed.doomed_us() <= what.removed_us() + kSlack) co_return true;
      }
      last = page.back().manifest();
    }
  }
}

task<Result<void>> Destroyer::follow_blocks(Context ctx, Destruction what) {
  const WallMicros now = clock_.wall();
  if (what.released_us() == 0) {
    CO_TRY(const bool left, co_await has_doomed(ctx, what));
    if (left) co_return Result<void>();
    what.set_released_us(now);
    co_return co_await save(ctx, what);
  }
  if (now < what.released_us() + kSlack || !options_.oldest_garbage) co_return Result<void>();
  CO_TRY(const auto current, co_await metadata_.cluster_state(ctx));
  const auto oldest = options_.oldest_garbage(current.state);
  if (!oldest || (*oldest != 0 && *oldest < what.released_us() + kSlack)) co_return Result<void>();
  what.set_erased_us(now);
  co_return co_await save(ctx, what);
}

}  // namespace gabion::gateway::data
