// How a node follows a change of the cluster's master key: see master_key_rotation.h.
#include "metadata/cluster/edit_state.h"
#include "server/keys/audit_key.h"
#include "server/storage.h"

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
  if (record.key() != gateway::data::kIdsRecord) return;
  // A restore brings the secret of the cluster that was backed up.
  const auto secret = unwrap_key(secrets_.master_key, record.value(), gateway::data::kIdsPurpose);
  if (secret) version_ids_.replace(*secret);
}

task<Result<void>> Storage::keep_master_keys(std::vector<SecretKey> keys) {
  auto keep = [this, disks = drives_.metadata_disks(), keys = std::move(keys)]() -> Result<void> {
    TRY_OK(wrap_audit_key_anew(disks, MasterKeys(keys), rng_));
    return secrets_.place->keep(disks, keys);
  };
  co_return co_await offload(readers_.get_executor(), std::move(keep));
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
