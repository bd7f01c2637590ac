#include "server/cluster/enrolment.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "chunkserver/identity.h"
#include "common/async.h"
#include "common/log.h"
#include "metadata/level.h"
#include "server/cluster/cluster_port.h"
#include "server/cluster/joining.h"
#include "server/cluster/node_key_opening.h"
#include "server/cluster/node_marker.h"
#include "server/cluster/retry.h"
#include "server/keys/kept_text.h"

namespace gabion::serve {
namespace {

Result<void> check_outside_other_drives(const std::vector<std::string>& drives) {
  std::error_code ignored;
  for (const std::string& drive : drives) {
    for (auto above = std::filesystem::canonical(drive, ignored); above.has_relative_path();) {
      above = above.parent_path();
      if (!std::filesystem::exists(above / chunkserver::kIdentityFile, ignored)) continue;
      return Error(Errc::invalid, fmt::format("{0} is inside the drive {1} of an existing cluster. Start on {1} for its data, "
                                              "or choose a folder outside it",
                                              drive, above.string()));
    }
  }
  return {};
}

Membership membership_of(const Joined& joined, const Config& config) {
  Membership membership;
  membership.set_cluster(joined.reply.state().cluster_id());
  membership.set_node(joined.reply.node());
  membership.set_metadata(describe_node(config).metadata());
  membership.set_certificate(joined.reply.certificate());
  membership.set_key(joined.key);
  membership.set_authority(joined.reply.authority());
  *membership.mutable_state() = joined.reply.state();
  membership.set_version(joined.reply.version());
  return membership;
}

Membership first_of(const ClusterId& cluster) {
  Membership membership;
  membership.set_cluster(std::string(cluster.raw()));
  membership.set_node(1);
  membership.set_metadata(true);
  return membership;
}

// What the cluster gave must be what this node will use: gateways that disagree about the secrets serve nobody.
// Only what the environment does not give is kept on the drives.
Result<void> keep_secrets(const Joined& joined, const std::vector<OpenDrive>& drives,
                          const std::function<const char*(const char*)>& getenv, const std::shared_ptr<MasterKeyPlace>& place) {
  TRY(const SecretKey master, SecretKey::from_raw(joined.reply.master_key()));
  return store_secrets(metadata_disks_of(drives), {joined.reply.access_key(), joined.reply.secret_key()}, master, getenv, place);
}

Result<void> check_drives(erasure::Profile profile, const Config& config) {
  if (profile.total() <= config.data_drive_count()) return {};
  return Error(Errc::invalid, fmt::format("storage class {} needs {} drives, {} are given", erasure::to_string(profile),
                                          profile.total(), config.data_drive_count()));
}

// It has the first copy of everything.
Result<void> check_founder(const Config& config) {
  if (config.cluster_create == "no") {
    return Error(Errc::invalid,
                 "all drives are empty and cluster.create is no: check that the drives are mounted. To create a "
                 "new cluster on them, start once with --cluster-create yes");
  }
  const metadata::NodeInfo node = describe_node(config);
  if (node.metadata() && node.chunkserver()) return {};
  return Error(Errc::invalid,
               "the first node of a cluster needs the metadata and chunkserver roles; to join an existing cluster "
               "instead, set cluster.join and cluster.token");
}

Result<void> check_secrets(const Joined& joined, const Secrets& secrets) {
  if (secrets.access_key != joined.reply.access_key() || secrets.secret_key != joined.reply.secret_key()) {
    return Error(Errc::invalid, "GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY do not match the cluster's; leave them unset");
  }
  if (as_text(secrets.master_key.current().view()) != joined.reply.master_key()) {
    return Error(Errc::invalid, "GABION_MASTER_KEY does not match the cluster's; leave it unset");
  }
  return {};
}

bool has_membership(const std::vector<Disk*>& drives) {
  return std::ranges::any_of(drives, [](Disk* drive) { return drive->open(kMembershipFile, OpenMode::read).has_value(); });
}

// Those that are kept off the drives, so that the node key is never on them without one. An operator who unseals a new cluster
// must be authenticated, so generated credentials have to be stored first.
Result<std::vector<SecretKey>> first_master_keys(const Config& config, const std::optional<Joined>& joined,
                                                 const std::vector<Disk*>& drives, MasterKeyPlace& place,
                                                 const RootCredentials& root, Rng& rng) {
  std::vector<SecretKey> keys;
  if (place.where() == MasterKeyPlace::Where::drives) return keys;
  if (place.where() == MasterKeyPlace::Where::environment) return place.load({}, root);
  if (joined) {
    TRY(keys.emplace_back(), SecretKey::from_raw(joined->reply.master_key()));
  } else {
    if (config.master_key == "sealed" && root.access_key.empty()) return keys;
    TRY(keys, place.load(drives, root));
  }
  if (keys.empty()) keys.push_back(SecretKey::random(rng));
  TRY_OK(place.keep(drives, keys));
  return keys;
}

// A node that joins a cluster whose upgrade is not finished gets its key later, like the others.
Result<void> create_first_key(const Config& config, erasure::Profile profile, const std::optional<Joined>& joined,
                              const std::vector<OpenDrive>& drives, MasterKeyPlace& place, const RootCredentials& root,
                              Rng& rng) {
  if (joined && joined->reply.state().level() < metadata::kNewestLevel) return {};
  const NodeId self{joined ? joined->reply.node() : 1};
  KeyFacts facts;
  facts.code = profile;
  if (joined) add_cluster_facts(facts, joined->reply.state(), self);
  for (Disk* const drive : disks_of(drives)) TRY_OK(forget_text({drive}, kNodeKeyFile));  // of an interrupted attempt
  TRY(auto master_keys, first_master_keys(config, joined, metadata_disks_of(drives), place, root, rng));
  facts.has_master_key = master_keys.empty();
  return create_node_key(place.node_key(), config, drives, std::move(facts), std::move(master_keys), self, rng);
}

// The drives of the configuration, and those that were added while the node served.
Config with_added_drives(const Config& config) {
  std::vector<std::unique_ptr<PosixDisk>> disks;
  std::vector<Disk*> pointers;
  for (const std::string& path : config.drives) {
    auto disk = PosixDisk::open_root(path);
    if (!disk) continue;
    disks.push_back(std::move(*disk));
    pointers.push_back(disks.back().get());
  }
  Config all = config;
  const FoundSlots slots = FoundSlots::on(pointers);
  auto added = slots.notes().added_drives();
  // What is wrong with it is said when the drives are opened.
  if (const auto known = read_membership(pointers, NodeKey()); !slots.is_in_use() && known && *known)
    added = (*known)->added_drives();
  std::set<DriveId> listed;
  for (Disk* disk : pointers) {
    if (const auto identity = chunkserver::read_identity(*disk)) listed.insert(identity->drive);
  }
  // The configuration may name the drive by another path, or name its copy.
  const auto is_listed = [&](const std::string& path) {
    const auto disk = PosixDisk::open_root(path);
    if (!disk) return false;
    const auto identity = chunkserver::read_identity(**disk);
    return identity && listed.contains(identity->drive);
  };
  for (const std::string& path : added) {
    if (std::ranges::count(all.drives, path) == 0 && !is_listed(path)) all.drives.push_back(path);
  }
  return all;
}

}  // namespace

std::vector<Disk*> disks_of(const std::vector<OpenDrive>& drives) {
  std::vector<Disk*> disks;
  for (const OpenDrive& drive : drives) disks.push_back(drive.disk.get());
  return disks;
}

std::vector<Disk*> metadata_disks_of(const std::vector<OpenDrive>& drives) {
  std::vector<Disk*> disks;
  for (const OpenDrive& drive : drives) {
    if (drive.identity.metadata) disks.push_back(drive.disk.get());
  }
  return disks;
}

Result<DriveSet> reopen_drives(const Config& config, Clock& clock, Rng& rng) {
  const ClusterOfNew refuse = [](std::optional<ClusterId>, const std::vector<Disk*>&) -> Result<ClusterId> {
    return Error(Errc::invalid, "the drives are empty: check that the drives are mounted");
  };
  const erasure::Profile profile = erasure::default_profile(config.data_drive_count());
  TRY(DriveSet set, open_drives(with_added_drives(config), profile, refuse, clock, rng));
  if (set.unwritable.empty()) return set;
  return Error(Errc::invalid, set.unwritable.front().path +
                                  " cannot be written, but may hold the newest metadata: make it "
                                  "writable, or copy it to a drive that is");
}

Result<Enrolled> enrol(const Config& config, erasure::Profile profile, const std::function<const char*(const char*)>& getenv,
                       const std::shared_ptr<MasterKeyPlace>& place, const Executor& executor, Clock& clock, Rng& rng) {
  if (const auto node = describe_node(config); !config.metadata_drives.empty() && !(node.metadata() && node.chunkserver())) {
    return Error(Errc::invalid, "metadata.drives is for nodes that have both the metadata and the chunkserver role");
  }
  std::optional<Joined> joined;
  const ClusterOfNew cluster_of_new = [&](std::optional<ClusterId> begun, const std::vector<Disk*>& drives) -> Result<ClusterId> {
    TRY_OK(check_node_marker(config, begun));
    if (begun && has_membership(drives)) return *begun;
    if (config.cluster_join.empty()) {
      TRY_OK(check_founder(config));
      if (!begun) TRY_OK(check_outside_other_drives(config.drives));
      TRY_OK(check_drives(profile, config));
      return make_new_cluster(rng)(begun, drives);
    }
    LOG(info, "serve", "joining a cluster", field("at", config.cluster_join.front()));
    TRY(const JoinKey key, keep_join_key(drives));
    const auto join = [&] { return join_cluster(config, key, clock); };
    TRY(joined, block_on(executor, retry_transient<Joined>(clock, "join", join)));
    const auto cluster = ClusterId::from_raw(joined->reply.state().cluster_id());
    if (!cluster) return Error(Errc::corrupt, "the join response has no cluster ID");
    return *cluster;
  };
  TRY(DriveSet set, open_drives(with_added_drives(config), profile, cluster_of_new, clock, rng));
  TRY_OK(check_node_marker(config, set.cluster));
  const NodeKey& key = place->node_key();
  TRY(const RootCredentials root, root_from_environment(getenv));
  if (set.fresh && !has_membership(disks_of(set.drives))) {
    TRY_OK(create_first_key(config, profile, joined, set.drives, *place, root, rng));
  } else {
    const auto master_keys = [&](const std::vector<Disk*>& drives) { return place->load(drives, root); };
    TRY_OK(open_node_key(key, config, set, getenv, master_keys, rng));
  }
  Enrolled out;
  out.cluster = set.cluster;
  out.fresh = set.fresh;
  out.drives = std::move(set.drives);
  out.unwritable = std::move(set.unwritable);
  out.replacements = std::move(set.replacements);
  out.additions = std::move(set.additions);
  TRY(auto known, read_membership(disks_of(out.drives), key));
  if (!known && !out.fresh) TRY_OK(check_readable(disks_of(out.drives), kMembershipFile));
  if (joined) {
    // Before the membership is written, so that the next start joins again after a refusal, and gets the secrets again.
    TRY_OK(keep_secrets(*joined, out.drives, getenv, place));
    TRY(out.secrets, load_secrets(metadata_disks_of(out.drives), false, rng, getenv, place));
    TRY_OK(check_secrets(*joined, out.secrets));
  }
  if (joined)
    out.membership = membership_of(*joined, config);
  else if (known)
    out.membership = *std::move(known);
  else if (out.fresh)
    out.membership = first_of(out.cluster);
  else
    return Error(Errc::corrupt, fmt::format("the file '{}' is missing from all drives: this node has lost its cluster identity",
                                            kMembershipFile));
  if (out.membership.cluster() != out.cluster.raw()) {
    return Error(Errc::invalid, "the drives given belong to two clusters");
  }
  if (out.membership.fenced()) {
    return Error(Errc::invalid, fmt::format("this node {}; empty its drives to use them again", kFencedSuffix));
  }
  if (out.membership.recovering()) {
    return Error(Errc::invalid, "`gabion recover-metadata` was interrupted on these drives: run it again");
  }
  out.founding = out.fresh && out.membership.certificate().empty();
  if (out.fresh) TRY_OK(write_membership(disks_of(out.drives), key, out.membership));
  if (joined) forget_join_key(disks_of(out.drives));
  if (out.membership.state().nodes_size() < 2 && metadata_disks_of(out.drives).empty()) {
    return Error(Errc::invalid,
                 "none of the metadata drives is present and writable: check that the drives are mounted, and "
                 "that metadata.drives is set if the node had it");
  }
  if (joined) return out;
  TRY(out.secrets, load_secrets(metadata_disks_of(out.drives), out.founding, rng, getenv, place));
  return out;
}

}  // namespace gabion::serve
