// The documents of the admin API about the master key, encryption keys and secure deletion: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

struct MasterKey {
  std::string name, step;
  bool changing = false, on_drives = false, by_hand = false;
  std::vector<std::string> waits_for;
};
BOOST_DESCRIBE_STRUCT(MasterKey, (), (name, step, changing, on_drives, by_hand, waits_for))

struct MasterKeyRequest {
  std::optional<std::string> master_key;
};
BOOST_DESCRIBE_STRUCT(MasterKeyRequest, (), (master_key))

struct UnsealRequest {
  std::string master_key;
};
BOOST_DESCRIBE_STRUCT(UnsealRequest, (), (master_key))

struct Unsealed {};
BOOST_DESCRIBE_STRUCT(Unsealed, (), ())

inline constexpr Operation<MasterKey> kGetMasterKey{"GET", "cluster/master-key", "GetMasterKey", "The state of the master key."};
inline constexpr Operation<MasterKey, MasterKeyRequest> kRotateMasterKey{"POST", "cluster/master-key", "RotateMasterKey",
                                                                         "Start a rotation of the master key."};
inline constexpr Operation<MasterKey> kRotateVaultKey{"POST", "cluster/vault-key/rotate", "RotateVaultKey",
                                                      "Rotate the Vault transit key."};
inline constexpr Operation<MasterKey> kTrimVaultKey{"POST", "cluster/vault-key/trim", "TrimVaultKey",
                                                    "Delete old versions of the Vault transit key."};
inline constexpr Operation<Unsealed, UnsealRequest> kUnseal{"POST", "unseal", "Unseal", "Give a sealed node its master key."};

struct EncryptionKey {
  std::string id, name, tenant;
  std::string state;  // enabled, disabled, pending deletion or destroyed
  Time created;
  std::optional<Time> deletion;
  std::uint64_t version = 0;
  std::optional<std::uint64_t> bucket_number;
  std::vector<std::uint64_t> older_versions;  // under which data may still be
  std::optional<std::uint64_t> buckets;       // in lists: the buckets with a key of their own below this one
};
BOOST_DESCRIBE_STRUCT(EncryptionKey, (),
                      (id, name, tenant, state, created, deletion, version, bucket_number, older_versions, buckets))

struct Rewrapping {
  Time begun;
  std::uint64_t seen = 0, rewrapped = 0;
  bool ended = false;
};
BOOST_DESCRIBE_STRUCT(Rewrapping, (), (begun, seen, rewrapped, ended))

struct EncryptionKeyList {
  std::vector<EncryptionKey> items;
  std::optional<Rewrapping> rewrapping;
};
BOOST_DESCRIBE_STRUCT(EncryptionKeyList, (), (items, rewrapping))

struct EncryptionKeyRequest {
  std::string tenant, name;
};
BOOST_DESCRIBE_STRUCT(EncryptionKeyRequest, (), (tenant, name))

struct KeyDeletion {
  std::uint64_t days = 0;
};
BOOST_DESCRIBE_STRUCT(KeyDeletion, (), (days))

struct DestructionRequest {
  std::string tenant;
  std::optional<std::string> bucket, object;
  std::optional<bool> dry_run;
};
BOOST_DESCRIBE_STRUCT(DestructionRequest, (), (tenant, bucket, object, dry_run))

struct DestructionPlan {
  std::optional<std::vector<std::string>> keys;
  std::vector<std::string> buckets;
};
BOOST_DESCRIBE_STRUCT(DestructionPlan, (), (keys, buckets))

struct TenantDestructionRequest {
  std::optional<bool> dry_run;
};
BOOST_DESCRIBE_STRUCT(TenantDestructionRequest, (), (dry_run))

struct TenantDestructionPlan {
  std::string tenant;
  std::vector<std::string> buckets, keys;
  std::uint64_t users = 0;
  std::optional<std::uint64_t> objects, bytes;  // absent while keys move between metadata groups
};
BOOST_DESCRIBE_STRUCT(TenantDestructionPlan, (), (tenant, buckets, keys, users, objects, bytes))

struct Destruction {
  std::string id;
  std::uint64_t objects = 0, bytes = 0;
  bool done = false;
  std::optional<std::string> problem;
};
BOOST_DESCRIBE_STRUCT(Destruction, (), (id, objects, bytes, done, problem))

struct SignedReceipt {
  std::string receipt;
};
BOOST_DESCRIBE_STRUCT(SignedReceipt, (), (receipt))

struct ReceiptKey {
  std::string public_key;
};
BOOST_DESCRIBE_STRUCT(ReceiptKey, (), (public_key))

inline constexpr Operation<EncryptionKeyList> kListEncryptionKeys{"GET", "kms/keys", "ListEncryptionKeys",
                                                                  "All encryption keys."};
inline constexpr Operation<EncryptionKey, EncryptionKeyRequest> kCreateEncryptionKey{"POST", "kms/keys", "CreateEncryptionKey",
                                                                                     "Create a named key for a tenant."};
inline constexpr Operation<EncryptionKey> kGetEncryptionKey{"GET", "kms/keys/{key}", "GetEncryptionKey",
                                                            "One key, by its id or its percent-encoded name."};
inline constexpr Operation<EncryptionKey> kRotateEncryptionKey{"POST", "kms/keys/{key}/rotate", "RotateEncryptionKey",
                                                               "Add a version to a key."};
inline constexpr Operation<EncryptionKey> kEnableEncryptionKey{"POST", "kms/keys/{key}/enable", "EnableEncryptionKey",
                                                               "Enable a key."};
inline constexpr Operation<EncryptionKey> kDisableEncryptionKey{"POST", "kms/keys/{key}/disable", "DisableEncryptionKey",
                                                                "Disable a key."};
inline constexpr Operation<EncryptionKey, KeyDeletion> kScheduleKeyDeletion{
    "POST", "kms/keys/{key}/delete", "ScheduleKeyDeletion", "Destroy a key after a waiting period."};
inline constexpr Operation<EncryptionKey> kCancelKeyDeletion{"POST", "kms/keys/{key}/cancel-deletion", "CancelKeyDeletion",
                                                             "Cancel a scheduled deletion."};
inline constexpr Operation<Destruction> kDestroyEncryptionKey{"POST", "kms/keys/{key}/destroy", "DestroyEncryptionKey",
                                                              "Destroy a key at once."};
inline constexpr Operation<Destruction> kGetDestruction{"GET", "kms/destructions/{id}", "GetDestruction",
                                                        "The progress of a destruction."};
inline constexpr Operation<SignedReceipt> kGetReceipt{"GET", "kms/receipts/{id}", "GetReceipt",
                                                      "The signed receipt of a destruction."};
inline constexpr Operation<ReceiptKey> kGetReceiptKey{"GET", "kms/receipt-key", "GetReceiptKey",
                                                      "The public key that verifies receipts."};

inline constexpr Operation<Either<Destruction, DestructionPlan>, DestructionRequest> kDestroyData{
    "POST", "kms/destructions", "DestroyData", "Destroy a tenant's data, a bucket or an object."};
inline constexpr Operation<Either<Destruction, TenantDestructionPlan>, TenantDestructionRequest> kDestroyTenant{
    "POST", "tenants/{tenant}/destroy", "DestroyTenant", "Start the job that deletes a tenant with its data, or find it again."};

}  // namespace gabion::serve::doc
