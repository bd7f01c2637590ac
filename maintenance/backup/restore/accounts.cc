#include "maintenance/backup/restore/accounts.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "common/text.h"
#include "gateway/data/data_store.h"
#include "gateway/data/keys/key_edits.h"
#include "gateway/data/keys/keys.h"
#include "gateway/iam/directory.h"
#include "gateway/iam/record_names.h"
#include "maintenance/backup/restore/narrowing.h"
#include "maintenance/backup/restore/snapshot.h"
#include "maintenance/remotes/alarm_record.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/record_follower.h"

namespace gabion::backup::restore {
namespace {

// One command changes at most 1,000 records and 1 MiB.
constexpr int kRecordsInCommand = 500;
constexpr std::size_t kBytesInCommand = 512 * KiB;
constexpr WallMicros kDeletionNotice = gateway::data::kDeletionDaysMin * 86'400'000'000ULL;

Error in_the_way(std::string_view what, std::string_view name) {
  return {Errc::denied,
          fmt::format("this cluster has the {} '{}', and a restore of accounts overwrites nothing. Restore onto an empty "
                      "cluster, or attach the repository and restore other tenants or single buckets",
                      what, name)};
}

// Empty: the tenant has only what a new cluster has.
std::string first_account(const gateway::iam::TenantData& data) {
  if (data.tenant.keys_size() != 0) return data.tenant.keys(0).id();
  if (data.tenant.admin_keys_size() != 0) return data.tenant.admin_keys(0).name();
  std::string name;
  const auto look = [&](const auto& entities) {
    if (name.empty() && entities.size() != 0) name = entities.all().begin()->first;
  };
  look(data.users);
  look(data.groups);
  look(data.roles);
  look(data.policies);
  look(data.devices);
  look(data.providers);
  return name;
}

task<Result<void>> write_records(const Services& services, std::vector<metadata::Record> records) {
  for (auto next = records.begin(); next != records.end();) {
    metadata::Command command;
    metadata::ChangeRecords& change = *command.mutable_change_records();
    for (std::size_t bytes = 0; next != records.end() && change.records_size() < kRecordsInCommand; ++next) {
      bytes += next->value().size();
      if (bytes > kBytesInCommand && change.records_size() != 0) break;
      *change.add_records() = std::move(*next);
    }
    CO_TRY(const auto result, co_await services.metadata.commit(services.soon(), std::move(command)));
    if (result.outcome() != metadata::APPLIED) co_return Error(Errc::internal, "the metadata rejected the accounts");
  }
  co_return Result<void>();
}

Result<void> check_access_keys(const Services& services,
                               const google::protobuf::RepeatedPtrField<gateway::iam::AccessKey>& keys) {
  for (const gateway::iam::AccessKey& key : keys) {
    if (services.directory.find(key.id(), "")) return in_the_way("access key", key.id());
  }
  return {};
}

Result<void> check_tenant(const Services& services, const Snapshot& snapshot, const gateway::iam::Tenant& tenant,
                          bool undeletes) {
  if (services.directory.has_tenant(tenant.name())) return in_the_way("tenant", tenant.name());
  if (services.directory.was_deleted(tenant.name()) && !undeletes) {
    return Error(Errc::denied,
                 fmt::format("the tenant '{}' was deleted here; to bring it back, with whatever others have granted to "
                             "that name, add --undelete",
                             tenant.name()));
  }
  const std::string& other = tenant.names_of();
  if (other.empty() || services.directory.has_tenant(other) || !tenant_id(snapshot, other).empty()) return {};
  return Error(Errc::denied,
               fmt::format("'{}' shares its bucket names with the tenant '{}'; restore that first", tenant.name(), other));
}

std::string name_of(const SavedKey& key) { return key.name().empty() ? key.tenant() : key.tenant() + "/" + key.name(); }

// For each name, the key that has it: a destroyed one only if there is no other.
std::map<std::string, SavedKey> keys_by_name(const Snapshot& snapshot) {
  std::map<std::string, SavedKey> out;
  for (const SavedKey& key : snapshot.keys()) {
    const auto [at, is_first] = out.try_emplace(name_of(key), key);
    if (!is_first && key.state() != gateway::data::KEY_DESTROYED) at->second = key;
  }
  return out;
}

}  // namespace

task<Result<bool>> is_empty(const Services& services) {
  CO_TRY(const auto buckets, co_await services.metadata.buckets(services.soon()));
  CO_CHECK(co_await services.directory.catch_up(services.soon()));
  const auto is_unused = [](const gateway::iam::TenantPtr& tenant) {
    return tenant->name() == gateway::iam::kDefaultTenant && first_account(tenant->data()).empty();
  };
  const auto is_hidden = [](const metadata::Bucket& bucket) { return bucket.name().starts_with('$'); };
  co_return std::ranges::all_of(buckets, is_hidden) && std::ranges::all_of(services.directory.tenants(), is_unused);
}

task<Result<void>> check_free(const Services& services, const Snapshot& snapshot, bool undeletes) {
  namespace iam = gateway::iam;
  CO_TRY(const auto buckets, co_await services.metadata.buckets(services.soon()));
  CO_CHECK(co_await services.directory.catch_up(services.soon()));
  bool has_default = std::ranges::count(snapshot.buckets(), iam::kDefaultTenant, &metadata::Bucket::owner) != 0;
  for (const metadata::Record& record : snapshot.accounts()) {
    const iam::RecordName name = iam::parse_record_name(record.key());
    has_default = has_default || name.tenant == iam::kDefaultTenant;
    iam::Tenant tenant;
    iam::User user;
    if (name.kind == "user" && user.ParseFromString(record.value())) CO_CHECK(check_access_keys(services, user.keys()));
    if (name.kind != "tenant" || !tenant.ParseFromString(record.value())) continue;
    if (name.tenant != iam::kDefaultTenant) CO_CHECK(check_tenant(services, snapshot, tenant, undeletes));
    CO_CHECK(check_access_keys(services, tenant.keys()));
  }
  std::set<std::string_view> names;
  for (const metadata::Bucket& saved : snapshot.buckets()) names.insert(saved.name());
  for (const metadata::Bucket& bucket : buckets) {
    if (bucket.name().starts_with('$')) continue;
    if (names.contains(bucket.name()) || (has_default && bucket.owner() == iam::kDefaultTenant)) {
      co_return in_the_way("bucket", bucket.name());
    }
  }
  const iam::TenantPtr operators = services.directory.tenant(iam::kDefaultTenant);
  const std::string account = has_default && operators ? first_account(operators->data()) : std::string();
  co_return account.empty() ? Result<void>() : in_the_way("account or access key", account);
}

void withdraw_deletion(metadata::Record& record, Notes& notes) {
  gateway::iam::Tenant tenant;
  if (gateway::iam::parse_record_name(record.key()).kind != "tenant" || !tenant.ParseFromString(record.value())) return;
  if (!tenant.has_deletion()) return;
  tenant.clear_deletion();
  tenant.set_suspended(true);
  record.set_value(tenant.SerializeAsString());
  notes.push_back(
      fmt::format("the tenant {} was being deleted, and comes back suspended. Delete it again, or resume it", tenant.name()));
}

task<Result<void>> restore_accounts(const Services& services, const Snapshot& snapshot, bool merges, Notes& notes) {
  const Convert seal = [&](std::string& secret, const std::string& owner) {
    if (!secret.empty()) secret = services.directory.secrets().seal(secret, owner, services.rng);
  };
  std::vector<metadata::Record> records(snapshot.accounts().begin(), snapshot.accounts().end());
  for (metadata::Record& record : records) CO_CHECK(convert_account_secrets(record, seal));
  std::erase_if(records, [&](const metadata::Record& record) {
    const gateway::iam::RecordName name = gateway::iam::parse_record_name(record.key());
    return name.kind == "gone" && services.directory.has_tenant(name.tenant);
  });
  for (metadata::Record& record : records) withdraw_deletion(record, notes);
  for (const metadata::Record& record : snapshot.accounts()) {
    gateway::iam::Tenant tenant;
    if (gateway::iam::parse_record_name(record.key()).kind != "tenant" || !tenant.ParseFromString(record.value())) continue;
    if (!services.directory.was_deleted(tenant.name())) continue;
    metadata::Record& gone = records.emplace_back();
    gone.set_key(gateway::iam::gone_record(tenant.name()));
    gone.set_erased(true);
  }
  // A tenant appears only when all that it has is there.
  std::ranges::stable_partition(
      records, [](const metadata::Record& record) { return gateway::iam::parse_record_name(record.key()).kind != "tenant"; });
  records.emplace_back().set_key(std::string(gateway::iam::kTenantsRecord));
  CO_TRY(const SecretKey secret, SecretKey::from_raw(snapshot.ids_secret()));
  if (!merges) {
    metadata::Record& ids = records.emplace_back();
    ids.set_key(std::string(gateway::data::kIdsRecord));
    ids.set_value(wrap_key(services.master, secret, gateway::data::kIdsPurpose, services.rng));
  } else if (const auto own = unwrap(services.master, services.keys.known()->ids.value(), gateway::data::kIdsPurpose);
             !own || *own != snapshot.ids_secret()) {
    notes.emplace_back("clients see other version ids than before, as the backup is of another cluster");
  }
  CO_CHECK(co_await write_records(services, std::move(records)));
  co_return co_await services.directory.catch_up(services.soon());
}

task<Result<void>> restore_remotes(const Services& services, const Snapshot& snapshot, Notes& notes) {
  CO_TRY(const auto cluster, co_await services.metadata.cluster_state(services.soon()));
  CO_TRY(const auto present, co_await services.remotes.tenants(services.soon()));
  for (const SavedRemote& saved : snapshot.remotes()) {
    // The restored rules would also use a remote of this name that the operator has added for their tenant.
    const bool is_inherited =
        !present.contains(saved.name()) || (!saved.tenant().empty() && present.at(saved.name()) == saved.tenant());
    if (is_inherited && snapshot.cluster() != cluster.state.cluster_id()) {
      remotes::Holds& holds = services.remotes.places().ownership().holds();
      CO_CHECK(co_await holds.inherit(services.soon(), saved.name(),
                                      saved.lineage().empty() ? snapshot.cluster() : saved.lineage(), !saved.tenant().empty()));
      CO_TRY(const bool rehearses, co_await holds.is_rehearsal(services.soon()));
      if (rehearses && std::ranges::count(snapshot.tiers(), saved.name(), &metadata::Tier::remote) != 0) {
        notes.push_back(
            fmt::format("this is a rehearsal: production still uses {0}, so delete nothing there. For `class set`, add "
                        "a remote with another name and a scratch bucket, and use it in place of {0}",
                        saved.name()));
      }
      if (!saved.tenant().empty() && !rehearses) {
        notes.push_back(
            fmt::format("nothing is replicated to {0} until: gabion admin place take-over replication/{0}", saved.name()));
      }
    }
    remotes::Remote remote;
    remote.name = saved.name();
    remote.tenant = saved.tenant();
    remote.settings.url = saved.url();
    remote.settings.region = saved.region();
    remote.settings.access_key = saved.access_key();
    remote.settings.secret_key = saved.secret_key();
    remote.settings.session_token = saved.session_token();
    remote.settings.ca_text = saved.ca_text();
    const auto added = co_await services.remotes.add(services.soon(), std::move(remote));
    if (added || added.error().code == Errc::already_exists) continue;
    if (is_passing(added.error())) co_return added.error();
    notes.push_back(fmt::format("the remote {} was not restored: {}", saved.name(), added.error().message));
  }
  co_return Result<void>();
}

task<Result<void>> restore_alarms(const Services& services, const Snapshot& snapshot) {
  if (snapshot.alarms().empty()) co_return Result<void>();
  SealedAlarms record;
  record.set_sealed(wrap(services.master, as_bytes(snapshot.alarms()), remotes::kAlarmSettingsPurpose, services.rng));
  const auto written = co_await services.metadata.follower().replace(services.soon(), remotes::kAlarmSettingsRecord, 0,
                                                                     record.SerializeAsString());
  co_return written || written.error().code == Errc::conflict ? Result<void>() : written;
}

Result<std::string> define_class(metadata::ClusterState& state, const metadata::StorageClass& saved, WallMicros now) {
  namespace cluster = metadata::cluster;
  const auto is_it = [&](const metadata::StorageClass& known) { return known.name() == saved.name(); };
  if (std::ranges::any_of(state.classes(), is_it)) return Error(Errc::already_exists, "the operator has defined it");
  cluster::Facts facts;
  facts.now_us = now;
  const erasure::Profile standard{state.data_shards(), state.parity_shards()};
  std::string note;
  auto change = cluster::set_class(state, saved.name(), {saved.data_shards(), saved.parity_shards()}, facts);
  if (!change && change.error().code == Errc::denied) {
    note = fmt::format("storage class {} is {} here: {}", saved.name(), erasure::to_string(standard), change.error().message);
    change = cluster::set_class(state, saved.name(), standard, facts);
  }
  TRY_OK(change);
  state = std::move(change->state);
  return note;
}

task<Result<void>> restore_classes(const Services& services, const Snapshot& snapshot, Notes& notes) {
  namespace cluster = metadata::cluster;
  for (const metadata::StorageClass& saved : snapshot.classes()) {
    std::string note;
    const cluster::Edit define = [&](metadata::ClusterState& state) -> Result<void> {
      TRY(note, define_class(state, saved, services.clock.wall()));
      return {};
    };
    const auto done = co_await cluster::edit_state(services.metadata, services.soon(), define);
    if (!done && done.error().code == Errc::conflict) co_return done.error().as(Errc::unavailable);
    if (!done && done.error().code != Errc::already_exists) co_return done.error();
    if (!note.empty()) notes.push_back(std::move(note));
    // The loader would take a class that this node has not heard of for STANDARD.
    for (const Context ctx = services.soon(); !services.data.has_class(saved.name());) {
      if (services.clock.now() > ctx.deadline) co_return Error(Errc::deadline, "this node has not heard of " + saved.name());
      co_await services.clock.sleep(std::chrono::milliseconds(50));
    }
  }
  co_return Result<void>();
}

task<Result<void>> create_keys(const Services& services, const Snapshot& newest, std::string tenant, bool undeletes) {
  CO_CHECK(co_await services.keys.catch_up(services.soon()));
  const auto keys = keys_by_name(newest);
  for (const auto& [name, key] : keys) {
    const bool is_wanted = tenant.empty() || (key.tenant() == tenant && key.state() != gateway::data::KEY_DESTROYED);
    const gateway::data::KnownKeyPtr live = services.keys.known()->named(name);
    const bool replaces =
        undeletes && live && live->record.state() == gateway::data::KEY_DESTROYED && key.state() != gateway::data::KEY_DESTROYED;
    if (!is_wanted || (live && !replaces)) continue;
    const auto made = co_await services.keys.create(services.soon(), key.tenant(), key.name());
    if (!made && made.error().code != Errc::already_exists) co_return made.error();
  }
  co_return Result<void>();
}

task<Result<void>> restore_key_states(const Services& services, const Snapshot& then, const Snapshot& newest, Notes& notes) {
  namespace data = gateway::data;
  CO_CHECK(co_await services.keys.catch_up(services.soon()));
  const auto earlier = keys_by_name(then), latest = keys_by_name(newest);
  for (const auto& [name, last] : latest) {
    const auto found = earlier.find(name);
    const bool lives_on = found != earlier.end() && found->second.created_us() == last.created_us() && last.destroyed_us() == 0;
    const SavedKey& saved = lives_on ? found->second : last;
    const data::KnownKeyPtr key = services.keys.known()->named(name);
    if (!key || saved.state() == data::KEY_ENABLED || key->record.state() != data::KEY_ENABLED) continue;
    const WallMicros now = services.clock.wall();
    // The operator gets the shortest waiting period again, or the restored data could be destroyed at once.
    const WallMicros delete_at = std::max(saved.delete_at_us(), now + kDeletionNotice);
    const data::KeyStore::Edit edit = [&](data::KeyRecord& record) -> Result<void> {
      if (saved.state() == data::KEY_DESTROYED) return data::destroy(record, now);
      if (saved.state() != data::KEY_PENDING_DELETION) return data::disable(record);
      record.set_state(data::KEY_PENDING_DELETION);
      record.set_delete_at_us(delete_at);
      return {};
    };
    CO_CHECK(co_await services.keys.change(services.soon(), key->id, edit));
    if (saved.state() == data::KEY_PENDING_DELETION) {
      notes.push_back(fmt::format("the key {} is pending deletion and will be destroyed at {}", name, iso_date(delete_at)));
    }
  }
  co_return Result<void>();
}

}  // namespace gabion::backup::restore
