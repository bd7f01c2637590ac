#include "maintenance/backup/restore/accounts.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "common/text.h"
#include "gateway/data/data_store.h"
#include "gateway/data/keys/key_edits.h"
#include "gateway/data/keys/keys.h"
#include "gateway/iam/directory.h"
#include "gateway/iam/record_names.h"
#include "maintenance/backup/restore/snapshot.h"
#include "maintenance/remotes/remotes.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/edit_state.h"

namespace gabion::backup::restore {
namespace {

// One command changes at most 1,000 records and 1 MiB.
constexpr int kRecordsInCommand = 500;
constexpr std::size_t kBytesInCommand = 512 * KiB;
constexpr WallMicros kDeletionNotice = gateway::data::kDeletionDaysMin * 86'400'000'000ULL;

Error not_empty(std::string_view what, std::string_view name) {
  return {Errc::denied,
          fmt::format("a whole backup is restored only onto an empty cluster, and this one has the {} '{}'", what, name)};
}

// Empty: the tenant has only what a new cluster has.
std::string first_account(const gateway::iam::TenantData& data) {
  if (data.tenant.keys_size() != 0) return data.tenant.keys(0).id();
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

task<Result<void>> check_empty(const Services& services) {
  CO_TRY(const auto buckets, co_await services.metadata.buckets(services.soon()));
  for (const metadata::Bucket& bucket : buckets) {
    if (!bucket.name().starts_with('$')) co_return not_empty("bucket", bucket.name());
  }
  CO_CHECK(co_await services.directory.catch_up(services.soon()));
  for (const gateway::iam::TenantPtr& tenant : services.directory.tenants()) {
    if (tenant->name() != gateway::iam::kDefaultTenant) co_return not_empty("tenant", tenant->name());
    if (const std::string name = first_account(tenant->data()); !name.empty()) co_return not_empty("account or access key", name);
  }
  co_return Result<void>();
}

task<Result<void>> restore_accounts(const Services& services, const Snapshot& snapshot) {
  const Convert seal = [&](std::string& secret, const std::string& owner) {
    if (!secret.empty()) secret = services.directory.secrets().seal(secret, owner, services.rng);
  };
  std::vector<metadata::Record> records(snapshot.accounts().begin(), snapshot.accounts().end());
  for (metadata::Record& record : records) CO_CHECK(convert_account_secrets(record, seal));
  // A tenant appears only when all that it has is there.
  std::ranges::stable_partition(
      records, [](const metadata::Record& record) { return gateway::iam::parse_record_name(record.key()).kind != "tenant"; });
  records.emplace_back().set_key(std::string(gateway::iam::kTenantsRecord));
  CO_TRY(const SecretKey secret, SecretKey::from_raw(snapshot.ids_secret()));
  metadata::Record& ids = records.emplace_back();
  ids.set_key(std::string(gateway::data::kIdsRecord));
  ids.set_value(wrap_key(services.master, secret, gateway::data::kIdsPurpose, services.rng));
  CO_CHECK(co_await write_records(services, std::move(records)));
  co_return co_await services.directory.catch_up(services.soon());
}

task<Result<void>> restore_remotes(const Services& services, const Snapshot& snapshot, Notes& notes) {
  for (const SavedRemote& saved : snapshot.remotes()) {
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

task<Result<void>> restore_classes(const Services& services, const Snapshot& snapshot, Notes& notes) {
  namespace cluster = metadata::cluster;
  for (const metadata::StorageClass& saved : snapshot.classes()) {
    std::string note;
    const cluster::Edit define = [&](metadata::ClusterState& state) -> Result<void> {
      const auto is_it = [&](const metadata::StorageClass& known) { return known.name() == saved.name(); };
      if (std::ranges::any_of(state.classes(), is_it)) return Error(Errc::already_exists, "the operator has defined it");
      cluster::Facts facts;
      facts.now_us = services.clock.wall();
      const erasure::Profile standard{state.data_shards(), state.parity_shards()};
      auto change = cluster::set_class(state, saved.name(), {saved.data_shards(), saved.parity_shards()}, facts);
      if (!change && change.error().code == Errc::denied) {
        note = fmt::format("storage class {} is {} here: {}", saved.name(), erasure::to_string(standard), change.error().message);
        change = cluster::set_class(state, saved.name(), standard, facts);
      }
      TRY_OK(change);
      state = std::move(change->state);
      return {};
    };
    const auto done = co_await cluster::edit_state(services.metadata, services.soon(), define);
    if (!done && done.error().code == Errc::conflict) co_return Error(Errc::unavailable, done.error().message);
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

task<Result<void>> create_keys(const Services& services, const Snapshot& newest, std::string tenant) {
  CO_CHECK(co_await services.keys.catch_up(services.soon()));
  const auto keys = keys_by_name(newest);
  for (const auto& [name, key] : keys) {
    const bool is_wanted = tenant.empty() || (key.tenant() == tenant && key.state() != gateway::data::KEY_DESTROYED);
    if (!is_wanted || services.keys.known()->named(name)) continue;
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
