// The commands of `gabion admin`, one noun a file; each prints its result and gives the exit code. command.cc is their
// command line.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "server/admin/accounts/people_documents.h"
#include "server/admin/keys/key_documents.h"
#include "tools/admin/change.h"

namespace gabion::admin {

int cluster_status(Session& session);
int cluster_health(Session& session);
int health_acknowledge(Session& session, const std::string& code);
int cluster_init(Session& session, const std::string& listen);
int cluster_rotate_authority(Session& session);
// `key_file`: "-" asks for the key; "", where that may be, has a new one made.
int cluster_rotate_master_key(Session& session, const std::string& key_file);
std::string master_key_line(const doc::MasterKey& key);  // which one it is, or how far its change is
int cluster_master_key(Session& session);
// `config` is the node's configuration file, beside which the variable is set; it may be empty.
int cluster_move_master_key(Session& session, const std::string& file, const std::string& config, bool finishes);
int unseal(Session& session, const std::string& key_file);
int cluster_survive(Session& session, const std::string& level);  // empty: only shows the rule
int cluster_token(Session& session, std::uint64_t valid_seconds);

int node_list(Session& session);
int node_add(Session& session, std::uint64_t valid_seconds);
enum class Verb { drain, undrain, give_up, remove };
int node_change(Session& session, Verb verb, const std::string& node);
int node_maintenance(Session& session, const std::string& node, std::uint64_t seconds);
int node_ok_to_stop(Session& session, const std::vector<std::string>& nodes);

int drive_list(Session& session);
int drive_change(Session& session, Verb verb, const std::string& drive);
int drive_add(Session& session, const std::string& node, const std::string& path);
int drive_weight(Session& session, const std::string& drive, const std::string& size);
int drive_replace(Session& session, const std::string& drive, const std::string& path);

int ring_show(Session& session);
int ring_rebalance(Session& session, std::uint32_t partitions);  // 0: as many as the drives need

int capacity(Session& session);
std::string used_percent(const doc::Space& space);  // of the raw bytes; "-" while no node has reported them

int class_list(Session& session);
int class_set(Session& session, const std::string& name, const std::string& code);  // "4+2"
int class_remove(Session& session, const std::string& name);
int class_default(Session& session, const std::string& tenant, const std::string& name);  // "": shows it

int repair_status(Session& session);
int repair_lost(Session& session);
int repair_pause(Session& session, bool paused);
int repair_rate(Session& session, const std::string& rate);  // "64MiB"; "auto": as each node is configured

int scrub_status(Session& session);
int scrub_start(Session& session);
int scrub_start_deep(Session& session);
int orphans_status(Session& session);
int orphans_start(Session& session);
int lifecycle_status(Session& session);

int job_list(Session& session);
int job_show(Session& session, const std::string& job);
int job_watch(Session& session, const std::string& job);
int job_act(Session& session, const std::string& job, const std::string& action);  // pause, resume, cancel

int range_list(Session& session);
int range_split(Session& session, const std::string& bucket, const std::string& key);
// As typed; empty: it stays as it is.
struct SplitLimits {
  std::string size, rate, after;
};
int range_auto(Session& session, const std::string& setting, const SplitLimits& limits);
int range_move(Session& session, std::uint64_t group, const std::string& from, const std::string& to);

int show_lines(Session& session, const Answer& answer);
// Asks first, unless --yes is given. `what`: "role admins".
int delete_account(Session& session, const doc::Operation<doc::Deleted>& operation, PathNames names, const std::string& what);

int tenant_list(Session& session);
struct TenantWish {
  TenantWish() = default;
  std::string names_of;              // the tenant whose names of buckets it is to share
  std::optional<std::string> email;  // "": none any more
  std::string public_access;         // "block", "allow"; empty: as it is
};
int tenant_create(Session& session, const std::string& name, const TenantWish& wish);
int tenant_set(Session& session, const std::string& name, const TenantWish& wish);
int tenant_delete(Session& session, const std::string& name);

int user_list(Session& session, const std::string& tenant);
// What is absent stays as it is.
struct UserWish : doc::ContactRequest {
  std::optional<std::string> display_name, is_operator;
};
int user_invite(Session& session, const std::string& tenant, const std::string& name, const UserWish& wish);
int user_set(Session& session, const std::string& tenant, const std::string& name, const UserWish& wish);
int user_handover(Session& session, const std::string& tenant, const std::string& leaver, const std::string& successor);
int user_rename(Session& session, const std::string& tenant, const std::string& name, const std::string& new_name);
int user_reset(Session& session, const std::string& tenant, const std::string& name);
int user_passwd(Session& session, const std::string& tenant, const std::string& name);
int user_delete(Session& session, const std::string& tenant, const std::string& name);

int group_list(Session& session, const std::string& tenant);

int role_list(Session& session, const std::string& tenant);
int role_create(Session& session, const std::string& tenant, const std::string& name, const std::string& trust_file);

struct KeyWish {
  std::string user;    // "": root
  std::string policy;  // document or file; "": the key may do what its owner may
  std::string description;
  std::string access_key;           // "": one is generated
  std::string secret, secret_file;  // of a given key; with neither it is asked for
};
int key_list(Session& session, const std::string& tenant);
int key_create(Session& session, const std::string& tenant, const KeyWish& wish);
int key_rotate(Session& session, const std::string& tenant, const std::string& key);

int policy_list(Session& session, const std::string& tenant);
int policy_create(Session& session, const std::string& tenant, const std::string& name, const std::string& file);
int policy_put_inline(Session& session, const std::string& tenant, const std::string& name, const doc::Holder& holder,
                      const std::string& file);
int policy_test(Session& session, const std::string& tenant, const doc::PolicyQuery& query);

enum class LimitNoun { quota, rate };
struct LimitField {
  const char* option;
  std::optional<std::uint64_t> doc::Limits::*shown;
  std::optional<doc::Nullable<std::uint64_t>> doc::LimitsRequest::*wanted;
  const char* help;
  bool is_size;
};
std::span<const LimitField> limit_fields(LimitNoun noun);
struct LimitWish {
  std::string user, bucket;  // both empty: the tenant's own
  std::string default_for;   // a doc::Newcomers, or empty
  std::map<std::string, std::string> values;  // by option; "none" removes one, "" leaves it
};
int limit_list(Session& session, LimitNoun noun, const std::string& tenant);
int limit_show(Session& session, LimitNoun noun, const std::string& tenant, const LimitWish& wish);
int limit_set(Session& session, LimitNoun noun, const std::string& tenant, const LimitWish& wish);
int limit_remove(Session& session, LimitNoun noun, const std::string& tenant, const LimitWish& wish);

// A way to save space, by its names in the admin API and in the output.
struct Saving {
  const char* setting;  // among the limits
  const char* list;     // of the capacity
  const char* kind;
  const char* column;
  std::optional<doc::Nullable<bool>> doc::LimitsRequest::*wanted;
};
inline constexpr Saving kDeduplication{"deduplicate", "deduplicated", "Deduplication", "DEDUPLICATION",
                                       &doc::LimitsRequest::deduplicate};
inline constexpr Saving kCompression{"compress", "compressed", "Compression", "COMPRESSION", &doc::LimitsRequest::compress};
int saving_get(Session& session, const Saving& saving, const std::string& tenant);
// `wish`: on, off or inherit, for the tenant or one of its buckets.
int saving_set(Session& session, const Saving& saving, const std::string& tenant, const std::string& bucket,
               const std::string& wish);

int raft_status(Session& session);
int raft_transfer(Session& session, std::uint64_t group, const std::string& to);

// Which records of the audit log; empty texts choose all.
struct AuditChoice {
  std::string since, until;  // a date and time, a date, or how long ago: 2h, 7d
  std::string tenant;
  std::string node;
};
int audit_status(Session& session);
int audit_export(Session& session, const AuditChoice& choice);
// Without files, the logs of the nodes. `key` is the public key of their checkpoints, `known` a file with some that are known
// from elsewhere; both may be empty.
int audit_verify(Session& session, const std::vector<std::string>& files, const std::string& key, const std::string& known);

}  // namespace gabion::admin
