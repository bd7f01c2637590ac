#include "gateway/data/keys/known_keys.h"

#include <fmt/format.h>

#include <array>
#include <optional>

#include "common/crypto/digest.h"
#include "common/log.h"
#include "common/text.h"

namespace gabion::gateway::data {
namespace {

constexpr std::string_view kKeyPrefix = "kms/key/";
constexpr std::string_view kCleanPrefix = "kms/clean/";
constexpr std::string_view kDestructionPrefix = "kms/destruction/";

template <class Map, class Key>
KnownKeyPtr at(const Map& map, const Key& key) {
  const auto it = map.find(key);
  return it == map.end() ? nullptr : it->second;
}

void report_damage(const metadata::Record& record) {
  LOG(error, "keys", "a record of the key store is damaged", field("record", record.key()));
}

}  // namespace

std::string key_record(const KeyId& id) { return std::string(kKeyPrefix) + id.to_hex(); }
std::string clean_record(NodeId node) { return std::string(kCleanPrefix) + std::to_string(static_cast<std::uint32_t>(node)); }
std::string destruction_record(const KeyId& id) { return std::string(kDestructionPrefix) + id.to_hex(); }

KeyId key_of_bucket(KeyId above, metadata::BucketId bucket) {
  // Every write asks for it, so each thread remembers its recent results.
  struct Derived {
    KeyId above, id;
    metadata::BucketId bucket = 0;
  };
  thread_local std::array<std::optional<Derived>, 64> recent;
  std::optional<Derived>& slot = recent[bucket % recent.size()];
  if (!slot || slot->bucket != bucket || slot->above != above) {
    const std::string digest = sha256(as_bytes(fmt::format("gabion key of bucket {} below {}", bucket, above.to_hex())));
    slot = Derived{above, *KeyId::from_raw(std::string_view(digest).substr(0, above.raw().size())), bucket};
  }
  return slot->id;
}

std::string name_of(const KeyRecord& key) {
  std::string name = key.name().empty() ? key.tenant() : key.tenant() + "/" + key.name();
  return key.bucket() == 0 ? name : fmt::format("{}#{}", name, key.bucket());
}

std::string title_of(const KeyRecord& key) { return key.bucket() != 0 ? "of the bucket" : fmt::format("'{}'", name_of(key)); }

Result<void> check_enabled(const KeyRecord& key) {
  switch (key.state()) {
    case KEY_ENABLED: return {};
    case KEY_DISABLED: return Error(Errc::denied, fmt::format("The key {} is disabled.", title_of(key)));
    case KEY_PENDING_DELETION: return Error(Errc::denied, fmt::format("The key {} is pending deletion.", title_of(key)));
    default: return Error(Errc::denied, fmt::format("The key {} was destroyed.", title_of(key)));
  }
}

const KeyVersion* find_version(const KeyRecord& key, std::uint32_t number) {
  for (const KeyVersion& version : key.versions()) {
    if (version.number() == number) return &version;
  }
  return nullptr;
}

std::string material_purpose(const KeyId& id, std::uint32_t version) {
  return fmt::format("gabion key {} version {}", id.to_hex(), version);
}

KnownKeyPtr KnownKeys::find(const KeyId& id) const { return at(keys, id); }
KnownKeyPtr KnownKeys::named(std::string_view name) const { return at(names_, name); }

KnownKeyPtr KnownKeys::above(const KnownKey& key) const {
  const auto id = KeyId::from_raw(key.record.above());
  return id ? find(*id) : nullptr;
}

Result<void> KnownKeys::check_enabled(const KnownKey& key) const {
  TRY_OK(data::check_enabled(key.record));
  const KnownKeyPtr higher = above(key);
  return higher ? data::check_enabled(higher->record) : Result<void>();
}

std::vector<metadata::ManifestId> KnownKeys::manifests_erased_after(std::uint64_t revision) const {
  std::vector<metadata::ManifestId> out;
  for (const auto& [id, written] : destruction_revisions_) {
    const Destruction& order = *destructions.at(id);
    if (written > revision) out.insert(out.end(), order.manifests().begin(), order.manifests().end());
  }
  return out;
}

void KnownKeys::take_key(const metadata::Record& record, const MasterKeys& master) {
  auto key = std::make_shared<KnownKey>();
  const bool parsed = key->record.ParseFromString(record.value()) && key->record.versions_size() != 0;
  const auto id = KeyId::from_raw(key->record.id());
  if (!parsed || !id) return report_damage(record);
  key->id = *id;
  key->revision = record.revision();
  for (const KeyVersion& version : key->record.versions()) {
    if (version.material().empty()) continue;
    const auto opened = unwrap_key(master, version.material(), material_purpose(*id, version.number()));
    if (opened) key->versions.emplace(version.number(), *opened);
  }
  keys[*id] = std::move(key);
}

void KnownKeys::take(const metadata::Record& record, const MasterKeys& master) {
  const std::string_view name = record.key();
  if (!name.starts_with("kms/")) return;
  if (record.erased()) {  // that of a bucket's key, when the bucket is gone
    const auto id = name.starts_with(kKeyPrefix) ? KeyId::from_hex(name.substr(kKeyPrefix.size())) : std::nullopt;
    if (id) keys.erase(*id);
    return;
  }
  if (name == kKeysRecord) {
    made = record.revision();
  } else if (name == kErasedRecord) {
    erased = record.revision();
  } else if (name == kIdsRecord) {
    ids = record;
  } else if (name == kRewrappingRecord) {
    if (!rewrapping.ParseFromString(record.value())) report_damage(record);
  } else if (name.starts_with(kKeyPrefix)) {
    take_key(record, master);
  } else if (name.starts_with(kCleanPrefix)) {
    const auto node = parse_u64(name.substr(kCleanPrefix.size()));
    const auto revision = parse_u64(record.value());
    if (node && revision) clean[NodeId{static_cast<std::uint32_t>(*node)}] = *revision;
  } else if (name.starts_with(kDestructionPrefix)) {
    auto destruction = std::make_shared<Destruction>();
    const bool parsed = destruction->ParseFromString(record.value());
    const auto id = KeyId::from_raw(destruction->id());
    if (!parsed || !id) return report_damage(record);
    destruction_revisions_[*id] = record.revision();
    destructions[*id] = std::move(destruction);
  }
}

void KnownKeys::index() {
  names_.clear();
  for (const auto& [id, key] : keys) {
    KnownKeyPtr& named = names_[name_of(key->record)];
    const auto rank = [](const KnownKey& of) { return std::pair(of.record.state() != KEY_DESTROYED, of.record.created_us()); };
    if (!named || rank(*key) > rank(*named)) named = key;
  }
}

}  // namespace gabion::gateway::data
