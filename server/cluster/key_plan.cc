#include "server/cluster/key_plan.h"

#include <algorithm>
#include <filesystem>

#include "common/crypto/master_keys.h"
#include "common/disk/devices.h"
#include "common/disk/mounts.h"
#include "server/cluster/node_marker.h"

namespace gabion::serve {
namespace {

using Exposure = metadata::cluster::DriveExposure;

std::size_t drives_on(const KeyFacts& facts, std::string_view devices) {
  const auto is_on = [devices](const KeyFacts::Drive& drive) {
    return devices.empty() || drive.device.empty() || have_common_device(drive.device, devices);
  };
  return static_cast<std::size_t>(std::ranges::count_if(facts.present, is_on));
}

bool has_device_with(const KeyFacts& facts, std::size_t drives) {
  return std::ranges::any_of(facts.present, [&](const KeyFacts::Drive& drive) {
    return std::ranges::any_of(split_devices(drive.device), [&](auto device) { return drives_on(facts, device) >= drives; });
  });
}

// A node with peers is one failure domain among others, and plans for the losses that its own number of drives allows.
std::size_t tolerated_losses(const KeyFacts& facts, std::size_t drives) {
  const std::size_t parity =
      facts.has_peers ? std::min(facts.code.parity, erasure::default_profile(drives).parity) : facts.code.parity;
  return std::max<std::size_t>(parity, 1);
}

std::string device_of_lasting(const std::string& file, const std::vector<std::string>& drives) {
  std::filesystem::path folder = std::filesystem::path(file).parent_path();
  for (std::error_code unknown; folder.has_relative_path() && !std::filesystem::exists(folder, unknown);)
    folder = folder.parent_path();
  return vanishes_before(file, drives) || !temporary_file_system(folder).empty() ? std::string()
                                                                                 : locate_directory(folder).device;
}

}  // namespace

void add_cluster_facts(KeyFacts& facts, const metadata::ClusterState& state, NodeId node) {
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != node || info.replaced() || info.draining()) continue;
    (info.out() ? facts.out : facts.staying).push_back(DriveId::from_raw(info.id()).value_or(DriveId{}));
  }
  facts.code = {state.data_shards(), state.parity_shards()};
  for (const metadata::StorageClass& each : state.classes()) {
    facts.code = {std::min<unsigned>(facts.code.data, each.data_shards()),
                  std::max<unsigned>(facts.code.parity, each.parity_shards())};
  }
  facts.has_peers =
      std::ranges::any_of(state.nodes(), [node](const auto& other) { return NodeId{other.id()} != node && !other.fenced(); });
}

KeyPlan plan_key(const KeyFacts& facts) {
  KeyPlan plan;
  std::vector<DriveId>& holders = plan.slots.holders = facts.staying;
  // A drive that is out may return. Its share ends only if the others can do without it.
  if (holders.size() < tolerated_losses(facts, std::max<std::size_t>(holders.size(), 1)) + 2) {
    holders.insert(holders.end(), facts.out.begin(), facts.out.end());
  }
  const std::size_t drives = holders.empty() ? facts.configured : holders.size(), losses = tolerated_losses(facts, drives);
  for (const KeyFacts::Drive& drive : facts.present) {
    if (std::ranges::count(holders, drive.id) == 0) holders.push_back(drive.id);
  }
  std::ranges::sort(holders);
  if (!facts.has_master_key) {
    if (!facts.master_key_device.empty() && drives_on(facts, facts.master_key_device) != 0)
      plan.exposure = Exposure::SHARED_DEVICE;
    return plan;
  }
  const std::size_t left = drives - std::min(drives, losses);
  plan.slots.threshold = drives < 2 ? 0 : static_cast<unsigned>(std::clamp<std::size_t>(left, 2, losses + 1));
  const bool is_host_apart = !facts.host_key_file.empty() && drives_on(facts, facts.host_device) == 0;
  const bool one_drive_suffices = drives <= 2 || (!facts.has_peers && facts.code.data == 1 && left < 2);
  if (one_drive_suffices && !(is_host_apart && (drives == 2 || facts.has_second_way))) {
    plan.slots.has_plaintext = true;
    plan.slots.staying = facts.staying;
    plan.exposure = is_host_apart ? Exposure::CODE_NOT_SAVED : Exposure::ONE_VOLUME;
    return plan;
  }
  if (plan.slots.threshold != 0 && has_device_with(facts, plan.slots.threshold)) plan.exposure = Exposure::SHARED_DEVICE;
  // Beside a drive, the host key would make that device enough.
  if (is_host_apart || plan.exposure == Exposure::SHARED_DEVICE) plan.slots.host_key_file = facts.host_key_file;
  return plan;
}

KeyPlan plan_key_on_host(KeyFacts facts, const SecretKey& key, const Config& config, const std::string& earlier_file) {
  KeyPlan best = plan_key(facts);
  for (const std::string& file : {host_key_file_in(host_state_folder(config), fingerprint(key)), earlier_file}) {
    const auto holds_file = [&file](const std::string& drive) { return is_stored_within(file, drive); };
    if (file.empty() || std::ranges::any_of(config.drives, holds_file)) continue;
    facts.host_key_file = file;
    facts.host_device = device_of_lasting(file, config.drives);
    KeyPlan plan = plan_key(facts);
    if (plan.slots.host_key_file.empty()) {
      if (plan.exposure == Exposure::CODE_NOT_SAVED) best = std::move(plan);
    } else if (keep_host_key(key, file)) {
      return plan;
    }
  }
  return best;
}

}  // namespace gabion::serve
