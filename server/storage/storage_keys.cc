// How a node keeps the cluster's master key on its drives, and follows a change of it: see master_key_rotation.h.
#include "common/log.h"
#include "metadata/cluster/edit_state.h"
#include "server/keys/audit_key.h"
#include "server/keys/kept_text.h"
#include "server/storage/storage.h"

namespace gabion::serve {

void Storage::open_rotation() {
  MasterKeyRotation::Options options;
  options.keys = secrets_.master_key;
  options.place = secrets_.place.get();
  options.keep = [this](std::vector<SecretKey> keys) {
    return run_on(background_.executor(), keep_master_keys(std::move(keys)));
  };
  options.wrap_anew = {[this](Context ctx) { return tenancy_->accounts().seal_anew(ctx); },
                       [this](Context ctx) { return keys_->wrap_keys_anew(ctx); },
                       [this](Context ctx) { return wrap_authority_anew(ctx); },
                       [this](Context ctx) { return admin_parts_.reseal(ctx); }};
  options.self = [this] { return self(); };
  options.leader = [this] { return metadata_->leader(); };
  options.catch_up = [this](Context ctx) { return tenancy_->directory().catch_up(ctx); };
  options.ask = [this](Context ctx, NodeId node, AdminRequest request) {
    return ask_node(*port_, ctx, node, std::move(request));
  };
  options.metadata = &metadata();
  options.clock = &clock_;
  options.rng = &rng_;
  rotation_ = std::make_unique<MasterKeyRotation>(std::move(options));
}

void Storage::hear(const metadata::Record& record) {
  rotation_->hear(record);
  time_keeper_->follow(record);
  marks_->follow(record);
  settings_->hear(record);
  gateway::data::follow_lost_record(record, blocks_->wrong_versions());
  if (record.key() != gateway::data::kIdsRecord) return;
  // A restore brings the secret of the cluster that was backed up.
  const auto secret = unwrap_key(secrets_.master_key, record.value(), gateway::data::kIdsPurpose);
  if (secret) version_ids_.replace(*secret);
}

// `gabion admin` on this node finds them on the drives.
task<void> Storage::set_root(RootCredentials root) {
  co_await tenancy_->directory().set_root(root.access_key, root.secret_key);
  if (!secrets_.credentials_on_drives) co_return;
  auto keep = [disks = drives_.metadata_disks(), text = root.access_key + ":" + root.secret_key] {
    return keep_text(disks, kCredentialsFile, text);
  };
  const Result<void> kept = co_await offload(key_writes_, std::move(keep));
  if (!kept) LOG(warn, "serve", "cannot store the new root credentials on the drives", field("error", kept.error().message));
}

task<Result<void>> Storage::keep_master_keys(std::vector<SecretKey> keys) {
  // The receipt of a destruction says that the master keys up to its time are gone.
  const auto known = keys_->known();
  const auto awaits_rotation = [in_use = names_of(secrets_.master_key.all())](const auto& order) {
    const auto& names = order.second->master_keys();
    return names.empty() || std::ranges::any_of(names, [&](const auto& name) { return in_use.find(name) != std::string::npos; });
  };
  const bool erases = keys.size() == 1 && std::ranges::any_of(known->destructions, awaits_rotation);
  auto keep = [this, erases, disks = drives_.metadata_disks(), keys = std::move(keys)]() -> Result<void> {
    TRY_OK(wrap_audit_key_anew(disks, MasterKeys(keys), rng_));
    if (erases) TRY_OK(secrets_.place->erase_copies_except(keys.front()));
    return secrets_.place->keep(disks, keys);
  };
  co_return co_await offload(key_writes_, std::move(keep));
}

// A copy is restored at the second look, as a drive that is being wiped is given up by then.
task<void> Storage::keep_key_copies() {
  constexpr Duration kKeyPollInterval = std::chrono::seconds(2);
  std::vector<Disk*> lacked;
  for (bool has_failed = false; !stopping_; co_await stopping_.sleep(clock_, kKeyPollInterval)) {
    std::vector<Disk*> disks = drives_.metadata_disks();
    std::erase_if(disks, [up = drives_.disks_up()](Disk* disk) { return std::ranges::count(up, disk) == 0; });
    auto look = [this, disks, &lacked]() -> Result<bool> {
      secrets_.place->watch(cluster_, secrets_.master_key.current());
      const std::vector<Disk*> earlier = std::exchange(lacked, lacking_master_key(disks, secrets_));
      if (lacked.empty() || lacked != earlier) return false;
      TRY_OK(restore_master_key(lacked, disks, secrets_));
      return true;
    };
    const auto restored = co_await offload(key_writes_, std::move(look));
    if (restored && *restored) LOG(warn, "serve", "drives had lost the master key, and got it again");
    if (!std::exchange(has_failed, !restored) && !restored) {
      LOG(error, "serve", "drives have lost the master key, and cannot get it again", field("error", restored.error().message));
    }
  }
}

task<Result<void>> Storage::wrap_authority_anew(Context ctx) {
  const auto edit = [this](metadata::ClusterState& state) -> Result<void> {
    TRY(const bool changed, serve::wrap_authority_anew(state, secrets_.master_key, rng_));
    return changed ? Result<void>() : Error(Errc::already_exists, "it is wrapped by this master key");
  };
  const auto done = co_await metadata::cluster::edit_state(metadata(), ctx, edit);
  if (!done && done.error().code != Errc::already_exists) co_return done.error();
  co_return Result<void>();
}

}  // namespace gabion::serve
