// How KeyStore makes and changes keys: each change is a few records that are committed together, if nobody changed them since.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "common/text.h"
#include "gateway/data/keys/key_edits.h"
#include "gateway/data/keys/keys.h"

namespace gabion::gateway::data {
namespace {

constexpr int kAttempts = 50;
constexpr Duration kPauseMax = std::chrono::milliseconds(20);
constexpr std::size_t kNameMax = 255;
constexpr int kRecordsAtOnce = 100;  // in one change
constexpr int kVersionsMax = 16;  // at a time
constexpr int kVersionsKept = 1000;  // that are remembered, with those that were destroyed

Error too_fast() { return {Errc::unavailable, "too many concurrent key changes: try again"}; }

void expect(metadata::ChangeRecords& change, std::string record, std::uint64_t revision) {
  metadata::RecordCheck& check = *change.add_checks();
  check.set_key(std::move(record));
  check.set_revision(revision);
}

void put(metadata::ChangeRecords& change, std::string record, std::string value) {
  metadata::Record& added = *change.add_records();
  added.set_key(std::move(record));
  added.set_value(std::move(value));
}

// As AWS has aliases: letters, digits, '/', '_' and '-'; and what tenants' names may have.
Result<void> check_name(const std::string& name) {
  const auto good = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.' || c == '/'; };
  if (name.size() <= kNameMax && std::all_of(name.begin(), name.end(), good)) return {};
  return Error(Errc::invalid, "a key's name has at most 255 letters, digits and _-./");
}

long versions_with_material(const KeyRecord& key) {
  return std::count_if(key.versions().begin(), key.versions().end(), [](const auto& each) { return !each.material().empty(); });
}

}  // namespace

KeyVersion KeyStore::new_version(const KeyId& id, std::uint32_t number, const SecretKey& key) const {
  KeyVersion version;
  version.set_number(number);
  version.set_material(wrap_key(master_, key, material_purpose(id, number), rng_));
  version.set_created_us(clock_.wall());
  return version;
}

task<Result<void>> KeyStore::wrap_keys_anew(Context ctx) {
  CO_CHECK(co_await catch_up(ctx));
  const auto known = known_.load();
  for (const auto& [id, key] : known->keys) {
    const auto anew = [this, id](KeyRecord& record) -> Result<void> {
      for (KeyVersion& version : *record.mutable_versions()) {
        if (version.material().empty()) continue;
        TRY_OK(gabion::wrap_anew(master_, *version.mutable_material(), material_purpose(id, version.number()), rng_));
      }
      return {};
    };
    CO_CHECK(co_await change(ctx, id, anew));
  }
  co_return co_await wrap_ids_anew(ctx);
}

std::vector<std::string> KeyStore::master_key_names() const {
  std::vector<std::string> names;
  for (const SecretKey& key : master_.all()) names.push_back(fingerprint(key));
  return names;
}

task<Result<void>> KeyStore::wrap_ids_anew(Context ctx) {
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const metadata::Record ids = known_.load()->ids;
    if (ids.revision() == 0) co_return Result<void>();
    std::string wrapped = ids.value();
    CO_TRY(const bool another, gabion::wrap_anew(master_, wrapped, kIdsPurpose, rng_));
    if (!another) co_return Result<void>();
    metadata::ChangeRecords change;
    expect(change, std::string(kIdsRecord), ids.revision());
    put(change, std::string(kIdsRecord), std::move(wrapped));
    CO_CHECK(co_await commit(ctx, std::move(change)));
  }
  co_return too_fast();
}

task<Result<SecretKey>> KeyStore::ids_secret(Context ctx) {
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    CO_CHECK(co_await catch_up(ctx));
    const metadata::Record ids = known_.load()->ids;
    if (ids.revision() != 0) co_return unwrap_key(master_, ids.value(), kIdsPurpose);
    metadata::ChangeRecords change;
    expect(change, std::string(kIdsRecord), 0);
    put(change, std::string(kIdsRecord), wrap_key(master_, SecretKey::random(rng_), kIdsPurpose, rng_));
    CO_CHECK(co_await commit(ctx, std::move(change)));
  }
  co_return too_fast();
}

task<Result<bool>> KeyStore::commit(Context ctx, metadata::ChangeRecords change) {
  metadata::Command command;
  *command.mutable_change_records() = std::move(change);
  CO_TRY(const metadata::CommandResult result, co_await metadata_.commit(ctx, std::move(command)));
  const bool won = result.outcome() == metadata::APPLIED;
  if (!won) co_await clock_.sleep(Duration(rng_.below(static_cast<std::uint64_t>(kPauseMax.count()))));
  CO_CHECK(co_await catch_up(ctx));
  co_return won;
}

task<Result<void>> KeyStore::write(Context ctx, std::string record, std::string value, Traces traces) {
  metadata::ChangeRecords change;
  put(change, std::move(record), std::move(value));
  if (traces == Traces::left) put(change, std::string(kErasedRecord), {});
  CO_CHECK(co_await commit(ctx, std::move(change)));
  co_return Result<void>();
}

task<Result<bool>> KeyStore::add(Context ctx, std::uint64_t made, KeyRecord key) {
  metadata::ChangeRecords change;
  expect(change, std::string(kKeysRecord), made);
  put(change, std::string(kKeysRecord), {});
  put(change, key_record(*KeyId::from_raw(key.id())), key.SerializeAsString());
  return commit(ctx, std::move(change));
}

task<Result<KnownKeyPtr>> KeyStore::create(Context ctx, std::string tenant, std::string name) {
  if (tenant.empty() || tenant.size() > kNameMax) co_return Error(Errc::invalid, "a tenant's name has 1 to 255 bytes");
  CO_CHECK(check_name(name));
  const KeyId id = KeyId::random(rng_);
  KeyRecord key;
  key.set_id(std::string(id.raw()));
  key.set_tenant(std::move(tenant));
  key.set_name(std::move(name));
  key.set_created_us(clock_.wall());
  *key.add_versions() = new_version(id, 1, SecretKey::random(rng_));
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    CO_CHECK(co_await catch_up(ctx));
    const auto known = known_.load();
    if (KnownKeyPtr made = known->find(id)) co_return made;  // by an attempt whose answer was lost
    const KnownKeyPtr other = known->named(name_of(key));
    if (other && other->record.state() != KEY_DESTROYED) {
      co_return Error(Errc::already_exists, fmt::format("key '{}' already exists", name_of(key)));
    }
    CO_CHECK(co_await add(ctx, known->made, key));
  }
  co_return too_fast();
}

task<Result<KnownKeyPtr>> KeyStore::find_named(Context ctx, std::string name) {
  if (is_stale()) CO_CHECK(co_await catch_up(ctx));
  if (KnownKeyPtr known = known_.load()->named(name)) co_return known;
  CO_CHECK(co_await catch_up(ctx));
  if (KnownKeyPtr known = known_.load()->named(name)) co_return known;
  if (name.find('/') != std::string::npos) co_return Error(Errc::not_found, fmt::format("There is no key '{}'.", name));
  auto made = co_await create(ctx, name, "");
  if (made || made.error().code != Errc::already_exists) co_return made;
  co_return known_.load()->named(name);
}

// --- Keys of buckets ---

task<Result<KnownKeyPtr>> KeyStore::find_to_write(Context ctx, std::string name) {
  const std::size_t mark = name.find('#');
  CO_TRY(KnownKeyPtr by, co_await find_named(ctx, name.substr(0, mark)));
  CO_CHECK(check_enabled(by->record));
  if (mark != std::string::npos) {
    const auto bucket = parse_u64(std::string_view(name).substr(mark + 1));
    if (!bucket || *bucket == 0) co_return Error(Errc::invalid, "the key name is followed by an invalid bucket number");
    KnownKeyPtr known = known_.load()->find(key_of_bucket(by->id, *bucket));
    if (!known) {
      CO_TRY(known, co_await create_for_bucket(ctx, by->id, *bucket));
    }
    by = std::move(known);
    CO_CHECK(check_enabled(by->record));
  }
  if (by->versions.contains(by->newest())) co_return by;
  co_return Error(Errc::denied,
                  fmt::format("the key {} was not wrapped by this master key: is it the right one?", title_of(by->record)));
}

task<Result<KnownKeyPtr>> KeyStore::create_for_bucket(Context ctx, KeyId above, metadata::BucketId bucket) {
  const KeyId id = key_of_bucket(above, bucket);
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    CO_CHECK(co_await catch_up(ctx));
    const auto known = known_.load();
    if (KnownKeyPtr made = known->find(id)) co_return made;
    const KnownKeyPtr higher = known->find(above);
    if (!higher) co_return Error(Errc::not_found, "the parent key of a bucket key is missing");
    CO_CHECK(check_enabled(higher->record));
    KeyRecord key;
    key.set_id(std::string(id.raw()));
    key.set_tenant(higher->record.tenant());
    key.set_name(higher->record.name());
    key.set_created_us(clock_.wall());
    key.set_bucket(bucket);
    key.set_above(std::string(above.raw()));
    *key.add_versions() = new_version(id, 1, SecretKey::random(rng_));
    key.mutable_versions(0)->set_above(higher->newest());
    metadata::ChangeRecords change;
    expect(change, key_record(above), higher->revision);
    expect(change, key_record(id), 0);
    put(change, key_record(id), key.SerializeAsString());
    CO_CHECK(co_await commit(ctx, std::move(change)));
  }
  co_return too_fast();
}

std::uint32_t KeyStore::version_above(const KeyRecord& key) const {
  const auto id = KeyId::from_raw(key.above());
  const KnownKeyPtr above = id ? known_.load()->find(*id) : nullptr;
  std::uint32_t newest = 0;
  if (!above) return newest;
  for (const KeyVersion& version : above->record.versions()) {
    if (!version.alone()) newest = version.number();
  }
  return newest;
}

task<Result<bool>> KeyStore::destroy_some_below(Context ctx) {
  const auto known = known_.load();
  metadata::ChangeRecords change;
  for (const auto& [id, key] : known->keys) {
    const KnownKeyPtr above = known->above(*key);
    if (!above || above->record.state() != KEY_DESTROYED || key->record.state() == KEY_DESTROYED) continue;
    KeyRecord next = key->record;
    CO_CHECK(destroy(next, clock_.wall()));
    expect(change, key_record(id), key->revision);
    put(change, key_record(id), next.SerializeAsString());
    if (change.records_size() == kRecordsAtOnce) break;
  }
  if (change.records().empty()) co_return false;
  put(change, std::string(kErasedRecord), {});
  CO_CHECK(co_await commit(ctx, std::move(change)));
  co_return true;
}

task<Result<void>> KeyStore::align_bucket_keys(Context ctx) {
  for (bool more = true; more;) {
    CO_TRY(more, co_await destroy_some_below(ctx));
  }
  const auto known = known_.load();
  for (const auto& [id, key] : known->keys) {
    if (key->record.bucket() == 0 || key->record.state() == KEY_DESTROYED) continue;
    if (key->record.versions().rbegin()->above() < version_above(key->record)) {
      const auto rotated = co_await rotate(ctx, id);
      // conflict: it has many versions, and follows when older ones have gone.
      if (!rotated && rotated.error().code != Errc::conflict) co_return rotated.error();
    }
  }
  co_return Result<void>();
}

// Another node may be faster, or somebody destroys it: then it is left to the next look.
task<Result<void>> KeyStore::forget(Context ctx, KeyId id) {
  const KnownKeyPtr key = known_.load()->find(id);
  if (!key) co_return Result<void>();
  metadata::ChangeRecords change;
  expect(change, key_record(id), key->revision);
  metadata::Record& gone = *change.add_records();
  gone.set_key(key_record(id));
  gone.set_erased(true);
  CO_CHECK(co_await commit(ctx, std::move(change)));
  co_return Result<void>();
}

task<Result<void>> KeyStore::tenant_key(Context ctx, std::string tenant) {
  CO_TRY(const KnownKeyPtr key, co_await find_named(ctx, tenant));
  if (key->record.state() == KEY_DESTROYED || key->versions.contains(key->newest())) co_return Result<void>();
  co_return Error(Errc::denied, fmt::format("the key '{}' was not wrapped by this master key: is it the right one?", tenant));
}

task<Result<KnownKeyPtr>> KeyStore::change(Context ctx, KeyId id, Edit edit) {
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    CO_CHECK(co_await catch_up(ctx));
    const KnownKeyPtr key = known_.load()->find(id);
    if (!key) co_return Error(Errc::not_found, "there is no such key");
    KeyRecord next = key->record;
    CO_CHECK(edit(next));
    if (next.SerializeAsString() == key->record.SerializeAsString()) co_return key;
    metadata::ChangeRecords change;
    expect(change, key_record(id), key->revision);
    put(change, key_record(id), next.SerializeAsString());
    if (versions_with_material(next) < versions_with_material(key->record)) put(change, std::string(kErasedRecord), {});
    CO_TRY(const bool won, co_await commit(ctx, std::move(change)));
    if (won) co_return known_.load()->find(id);
  }
  co_return too_fast();
}

task<Result<KnownKeyPtr>> KeyStore::rotate(Context ctx, KeyId id, Rotation rotation) {
  const SecretKey fresh = SecretKey::random(rng_);
  const auto edit = [this, id, fresh, rotation](KeyRecord& key) -> Result<void> {
    if (key.state() == KEY_DESTROYED) return Error(Errc::conflict, "the key was destroyed");
    if (versions_with_material(key) >= kVersionsMax) {
      return Error(Errc::conflict, "older versions of the key are still in use: wait until rewrapping has finished");
    }
    *key.add_versions() = new_version(id, key.versions().rbegin()->number() + 1, fresh);
    auto& versions = *key.mutable_versions();
    versions.rbegin()->set_above(version_above(key));
    versions.rbegin()->set_alone(rotation == Rotation::alone);
    while (versions.size() > kVersionsKept && versions.Get(0).material().empty()) versions.DeleteSubrange(0, 1);
    return {};
  };
  co_return co_await change(ctx, id, edit);
}

}  // namespace gabion::gateway::data
