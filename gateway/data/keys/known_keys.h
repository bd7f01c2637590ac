// KnownKeys is the key store as one node knows it at one moment: its records (key_records.proto), with the keys unwrapped. The
// names of the records are part of the format:
//   kms/keys             written anew whenever a key is made, so that no two have one name
//   kms/key/ID
//   kms/erased           written anew whenever key material goes: its revision is what kms/clean/... is compared with
//   kms/clean/NODE       the node's drives have nothing left of what had gone by that revision
//   kms/destruction/ID
//   kms/rewrapping
//   kms/ids              the secret that clients see ids of versions by (common/crypto/opaque_ids.h), wrapped
// A plain value; copies share the keys.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/aead.h"
#include "common/crypto/master_keys.h"
#include "common/ids.h"
#include "gateway/data/keys/key_records.pb.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {

using KeyId = Id<struct KeyTag>;

inline constexpr std::string_view kKeysRecord = "kms/keys";
inline constexpr std::string_view kErasedRecord = "kms/erased";
inline constexpr std::string_view kRewrappingRecord = "kms/rewrapping";
inline constexpr std::string_view kIdsRecord = "kms/ids";
inline constexpr std::string_view kIdsPurpose = "gabion ids of versions";
std::string key_record(const KeyId& id);
std::string clean_record(NodeId node);
std::string destruction_record(const KeyId& id);
// Of the key that a bucket has below another: no two are the same, as neither keys nor numbers of buckets are given twice.
KeyId key_of_bucket(KeyId above, metadata::BucketId bucket);

struct KnownKey {
  KeyId id;
  KeyRecord record;
  std::uint64_t revision = 0;
  std::map<std::uint32_t, SecretKey> versions;  // those that exist and that the master key opens
  std::uint32_t newest() const { return record.versions().rbegin()->number(); }
};
using KnownKeyPtr = std::shared_ptr<const KnownKey>;

// "acme" is the key of a tenant, "acme/payroll" one that it named, "acme#17" that of a bucket below the first.
std::string name_of(const KeyRecord& key);
// For clients, who are not to see numbers of buckets: "'acme'", or "of the bucket".
std::string title_of(const KeyRecord& key);
// denied, with a text for clients, unless the key is enabled.
Result<void> check_enabled(const KeyRecord& key);
const KeyVersion* find_version(const KeyRecord& key, std::uint32_t number);

// What a version's material is wrapped for.
std::string material_purpose(const KeyId& id, std::uint32_t version);

struct KnownKeys {
  KnownKeyPtr find(const KeyId& id) const;            // nullptr: there is none, as the next two
  KnownKeyPtr named(std::string_view name) const;     // one that is destroyed only where no other has the name
  KnownKeyPtr above(const KnownKey& key) const;
  // denied, with a text for clients, unless the key, and the one above it, is enabled.
  Result<void> check_enabled(const KnownKey& key) const;

  void take(const metadata::Record& record, const MasterKeys& master);
  // After the last of the records that were taken together.
  void index();

  // Those that were erased for orders which were written after a revision: see Destruction.
  std::vector<metadata::ManifestId> manifests_erased_after(std::uint64_t revision) const;

  std::map<KeyId, KnownKeyPtr> keys;
  std::map<KeyId, std::shared_ptr<const Destruction>> destructions;
  std::map<NodeId, std::uint64_t> clean;
  Rewrapping rewrapping;
  std::uint64_t made = 0, erased = 0;  // revisions of kms/keys and kms/erased; 0: there is none
  metadata::Record ids;                // without a revision: there is none

 private:
  void take_key(const metadata::Record& record, const MasterKeys& master);
  std::map<std::string, KnownKeyPtr, std::less<>> names_;
  std::map<KeyId, std::uint64_t> destruction_revisions_;
};

}  // namespace gabion::gateway::data
