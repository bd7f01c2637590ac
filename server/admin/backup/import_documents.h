// The documents of the admin API about imports: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

enum class ImportState { copying, copied, following, verifying, finishing, finished, cancelled };
BOOST_DESCRIBE_ENUM(ImportState, copying, copied, following, verifying, finishing, finished, cancelled)

struct ImportFinding {
  std::string bucket;
  std::optional<std::string> key, version;
  std::string reason;
};
BOOST_DESCRIBE_STRUCT(ImportFinding, (), (bucket, key, version, reason))

struct ImportPass {
  std::uint64_t versions = 0, bytes = 0;  // that the source lists
  std::uint64_t finding_count = 0;
  std::vector<ImportFinding> findings;  // the first ones
  std::optional<Time> ended;
};
BOOST_DESCRIBE_STRUCT(ImportPass, (), (versions, bytes, finding_count, findings, ended))

struct Import {
  std::string remote, tenant;
  std::vector<std::string> buckets;  // none: all
  ImportState state{};
  bool busy = false;  // with the last command; following does not count
  Time started;
  std::uint64_t follow_seconds = 0, passes = 0;
  std::uint64_t copied_versions = 0, copied_bytes = 0, updated_versions = 0, removed_versions = 0;
  std::optional<std::string> bucket;  // of the pass under way
  std::optional<ImportPass> pass, last_copy, verification;
  std::optional<std::string> warning;
  std::uint64_t note_count = 0;
  std::vector<ImportFinding> notes;
  std::optional<std::string> error;  // why it waits
  std::optional<Time> failing_since;
};
BOOST_DESCRIBE_STRUCT(Import, (),
                      (remote, tenant, buckets, state, busy, started, follow_seconds, passes, copied_versions, copied_bytes,
                       updated_versions, removed_versions, bucket, pass, last_copy, verification, warning, note_count, notes,
                       error, failing_since))

struct ImportList {
  std::vector<Import> items;
};
BOOST_DESCRIBE_STRUCT(ImportList, (), (items))

struct ImportRequest {
  std::string remote, tenant;
  std::optional<std::vector<std::string>> buckets;
  std::optional<std::uint64_t> follow_seconds;
};
BOOST_DESCRIBE_STRUCT(ImportRequest, (), (remote, tenant, buckets, follow_seconds))

struct ImportVerifyRequest {
  std::optional<bool> read, skip_attributes;
};
BOOST_DESCRIBE_STRUCT(ImportVerifyRequest, (), (read, skip_attributes))

struct ImportFinishRequest {
  std::optional<bool> skip_attributes;
};
BOOST_DESCRIBE_STRUCT(ImportFinishRequest, (), (skip_attributes))

struct SourceKey {
  std::string access_key;
  std::optional<Time> expires;
};
BOOST_DESCRIBE_STRUCT(SourceKey, (), (access_key, expires))

struct ImportedAccountRequest {
  std::string tenant;
  std::string type;  // "policy", "group", "user" or "key"
  std::string name;
  std::optional<std::string> document;  // of a policy, or one that narrows a key
  std::optional<std::vector<std::string>> policies, groups;
  std::optional<bool> disabled;
  std::optional<std::string> user, secret_key, description;  // of a key
};
BOOST_DESCRIBE_STRUCT(ImportedAccountRequest, (),
                      (tenant, type, name, document, policies, groups, disabled, user, secret_key, description))

struct ImportedAccount {
  std::string tenant, type, name;
  std::optional<std::string> note;
};
BOOST_DESCRIBE_STRUCT(ImportedAccount, (), (tenant, type, name, note))

inline constexpr Operation<ImportList> kListImports{"GET", "imports", "ListImports", "All imports."};
inline constexpr Operation<Import, ImportRequest> kStartImport{"POST", "imports", "StartImport",
                                                               "Start copying buckets from a remote."};
inline constexpr Operation<Import> kGetImport{"GET", "imports/{remote}", "GetImport",
                                              "The progress and the findings of an import."};
inline constexpr Operation<Import, ImportVerifyRequest> kVerifyImport{"POST", "imports/{remote}/verify", "VerifyImport",
                                                                      "Start a comparison."};
inline constexpr Operation<Import, ImportFinishRequest> kFinishImport{"POST", "imports/{remote}/finish", "FinishImport",
                                                                      "Start the last pass."};
inline constexpr Operation<Import> kCancelImport{"POST", "imports/{remote}/cancel", "CancelImport", "Stop and forget an import."};
inline constexpr Operation<SourceKey> kGetSourceKey{"GET", "imports/{remote}/keys/{key}", "GetSourceKey",
                                                    "Ask MinIO when a service account expires."};
inline constexpr Operation<ImportedAccount, ImportedAccountRequest> kImportAccount{
    "POST", "imported-accounts", "ImportAccount",
    "Create or update a policy, group, user or key of another server. The type `note` sets the named import's note about "
    "accounts."};

}  // namespace gabion::serve::doc
