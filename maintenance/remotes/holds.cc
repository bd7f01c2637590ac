#include "maintenance/remotes/holds.h"

#include <algorithm>
#include <set>

#include "common/log.h"

namespace gabion::remotes {
namespace {

constexpr const char* kHomeRecords = "places/node/";
constexpr const char* kRehearsalRecord = "places/rehearsal";

struct TraitCounts {
  int same = 0, changed = 0;
};

template <class Traits>
TraitCounts compare_traits(const Traits& before, const Traits& now) {
  TraitCounts out;
  for (const Trait& trait : now) {
    const auto old = std::ranges::find(before, trait.name(), &Trait::name);
    if (old == before.end() || old->values().empty() || trait.values().empty()) continue;
    ++(std::ranges::find_first_of(trait.values(), old->values()) != trait.values().end() ? out.same : out.changed);
  }
  return out;
}

bool holds_folder(const Home& home, const std::string& folder) { return std::ranges::count(home.held(), folder) != 0; }

}  // namespace

bool is_elsewhere(const Home& before, const Home& now) {
  const TraitCounts drives = compare_traits(before.drives(), now.drives());
  return compare_traits(before.machine(), now.machine()).changed != 0 || (drives.changed != 0 && drives.same == 0);
}

Holds::Holds(PlaceRecords& records, std::uint32_t node, Home home, ListPlaces list)
    : records_(records), own_record_(kHomeRecords + std::to_string(node)), home_(std::move(home)), list_(std::move(list)) {}

task<Result<void>> Holds::register_home(Context ctx) {
  while (!is_registered_) {
    CO_TRY(auto own, co_await records_.read<Home>(ctx, own_record_));
    std::set<std::string> held(own.value.held().begin(), own.value.held().end());
    if (own.revision == 0) {
      // A node that joins a clone must not vouch for it.
      CO_TRY(const auto others, co_await records_.list<Home>(ctx, kHomeRecords));
      for (const auto& other : others) held.insert(other.value.held().begin(), other.value.held().end());
    } else if (is_elsewhere(own.value, home_)) {
      LOG(info, "places", "this node has started on another machine or on a copy of its drives");
      CO_TRY(const auto places, co_await list_(ctx));
      for (const Place& place : places) {
        if (place.needs_owner) held.insert(place.folder);
      }
    }
    const std::string before = std::exchange(own.value, home_).SerializeAsString();
    own.value.mutable_held()->Assign(held.begin(), held.end());
    Result<void> written;
    if (own.value.SerializeAsString() != before) written = co_await records_.replace(ctx, own);
    if (!written && written.error().code == Errc::conflict) continue;
    // A cluster whose metadata is full must still be backed up.
    if (!written) co_return held.empty() ? Result<void>() : written;
    is_registered_ = true;
  }
  co_return Result<void>();
}

task<Result<std::string>> Holds::reason(Context ctx, Place place) {
  CO_CHECK(co_await register_home(ctx));
  if (place.purpose == Purpose::replica) {
    CO_TRY(const bool rehearses, co_await is_rehearsal(ctx));
    if (rehearses) co_return std::string("this cluster is a rehearsal");
    CO_TRY(const auto grant, co_await records_.read<Grant>(ctx, grant_record(place)));
    if (grant.value.inherited()) co_return std::string("it belongs to the cluster whose backup was restored here");
    if (grant.value.may_be_alias()) co_return std::string("it may be another name for a replica that this cluster does not own");
  }
  CO_TRY(const auto own, co_await records_.read<Home>(ctx, own_record_));
  if (!holds_folder(own.value, place.folder)) co_return std::string();
  co_return std::string("this cluster has started on another machine or on a copy of its drives, and may be a clone");
}

task<Result<void>> Holds::drop_holds(Context ctx, std::vector<Stored<Home>> homes,
                                     std::function<bool(const std::string&)> is_dropped) {
  const auto drop = [&](Home& home) {
    auto& held = *home.mutable_held();
    held.erase(std::remove_if(held.begin(), held.end(), is_dropped), held.end());
  };
  for (const auto& home : homes) {
    if (std::ranges::any_of(home.value.held(), is_dropped)) CO_CHECK(co_await records_.edit<Home>(ctx, home.key, drop));
  }
  co_return Result<void>();
}

task<Result<void>> Holds::release(Context ctx, Place place) {
  CO_TRY(const bool rehearses, co_await is_rehearsal(ctx));
  if (rehearses)
    co_return Error(Errc::denied, "a rehearsal cannot take anything over; recover on empty drives, without --rehearsal");
  CO_CHECK(co_await register_home(ctx));
  const auto hand_over = [](Grant& grant) {
    grant.set_handovers(grant.handovers() + 1);
    grant.set_inherited(false);
    grant.set_may_be_alias(false);
  };
  CO_CHECK(co_await records_.edit<Grant>(ctx, grant_record(place), hand_over));
  CO_TRY(auto homes, co_await records_.list<Home>(ctx, kHomeRecords));
  co_return co_await drop_holds(ctx, std::move(homes), [&](const std::string& folder) { return folder == place.folder; });
}

task<Result<void>> Holds::vouch_for_moved_nodes(Context ctx) {
  CO_CHECK(co_await register_home(ctx));
  CO_TRY(auto homes, co_await records_.list<Home>(lagging(ctx), kHomeRecords));
  if (!is_registered_ || std::ranges::all_of(homes, [](const auto& home) { return home.value.held().empty(); })) {
    co_return Result<void>();
  }
  CO_TRY(const auto own, co_await records_.read<Home>(ctx, own_record_));
  const auto is_free_here = [&](const std::string& folder) { return !holds_folder(own.value, folder); };
  co_return co_await drop_holds(ctx, std::move(homes), is_free_here);
}

task<Result<void>> Holds::inherit(Context ctx, std::string remote, std::string lineage, bool has_tenant) {
  const auto hold = [&](Grant& grant) {
    if (grant.lineage() == lineage && grant.handovers() != 0) return;  // a repeated restore does not undo a handover
    grant.set_inherited(has_tenant);
    grant.set_lineage(lineage);
  };
  co_return co_await records_.edit<Grant>(ctx, grant_record(replica_place(remote, {})), hold);
}

task<Result<std::vector<Grant>>> Holds::replication_grants(Context ctx) {
  CO_TRY(auto records, co_await records_.list<Grant>(ctx, kReplicaFolders));
  std::vector<Grant> out;
  for (auto& record : records) {
    const std::string_view name = std::string_view(record.key).substr(std::string_view(kReplicaFolders).size());
    if (name.substr(name.find('/') + 1) == "grant") out.push_back(std::move(record.value));
  }
  co_return out;
}

task<Result<bool>> Holds::holds_replication(Context ctx) {
  CO_CHECK(co_await register_home(ctx));
  CO_TRY(const auto grants, co_await replication_grants(ctx));
  CO_TRY(const auto own, co_await records_.read<Home>(ctx, own_record_));
  const auto is_replica = [](const std::string& folder) { return folder.starts_with(kReplicaFolders); };
  co_return std::ranges::any_of(grants, &Grant::inherited) || std::ranges::any_of(own.value.held(), is_replica);
}

task<Result<void>> Holds::extend_to(Context ctx, std::string remote) {
  CO_TRY(const bool is_held, co_await holds_replication(ctx));
  CO_TRY(const auto others, co_await replication_grants(ctx));
  const auto extend = [&](Grant& grant) {
    if (is_held) grant.set_may_be_alias(true);
    // With the same lineage, it reads the same token.
    for (const Grant& other : others) {
      if (grant.lineage().empty() && grant.handovers() == 0) grant.set_lineage(other.lineage());
    }
  };
  co_return co_await records_.edit<Grant>(ctx, grant_record(replica_place(remote, {})), extend);
}

task<Result<std::string>> Holds::lineage(Context ctx, std::string remote) {
  CO_TRY(const auto grant, co_await records_.read<Grant>(ctx, grant_record(replica_place(remote, {}))));
  co_return grant.value.lineage();
}

task<Result<void>> Holds::declare_rehearsal(Context ctx) {
  co_return co_await records_.edit<Rehearsal>(ctx, kRehearsalRecord, [](Rehearsal& record) { record.set_declared(true); });
}

task<Result<bool>> Holds::is_rehearsal(Context ctx) {
  CO_TRY(const auto record, co_await records_.read<Rehearsal>(ctx, kRehearsalRecord));
  co_return record.value.declared();
}

}  // namespace gabion::remotes
