#include "server/cluster/node_key_opening.h"

#include <fmt/format.h>

#include "common/crypto/master_keys.h"
#include "server/cluster/node_marker.h"
#include "server/keys/environment.h"
#include "server/keys/master_key.h"
#include "server/keys/recovery_code.h"

namespace gabion::serve {
namespace {

Error why_not_opened(const FoundSlots& slots, bool has_master_keys) {
  if (has_master_keys) return wrong_master_key();
  if (slots.needs_master_key()) return missing_master_key();
  return Error(
      Errc::invalid,
      fmt::format("cannot open this node's key: {}. Bring back what is missing, or set {} to the saved recovery code, or to "
                  "what `gabion recovery-code --for-peer` prints on another node. See docs/operate/keys.md",
                  slots.shortfall(), kRecoveryCodeVariable));
}

Result<SecretKey> find_node_key(const FoundSlots& slots, const Config& config, const std::vector<Disk*>& drives,
                                const std::function<const char*(const char*)>& getenv, const LoadMasterKeys& master_keys) {
  if (auto key = slots.open(host_state_folder(config))) return *key;
  TRY(const auto code, from_environment(kRecoveryCodeVariable, getenv));
  if (code) {
    TRY(const SecretKey given, parse_recovery_code(*code));
    if (auto key = slots.open_with({given})) return *key;
    return Error(Errc::invalid, fmt::format("{} does not open these drives", kRecoveryCodeVariable));
  }
  TRY(const auto masters, master_keys(drives));
  if (auto key = slots.open_with(masters)) return *key;
  return why_not_opened(slots, !masters.empty());
}

}  // namespace

Result<void> open_node_key(const NodeKey& key, const Config& config, const DriveSet& set,
                           const std::function<const char*(const char*)>& getenv, const LoadMasterKeys& master_keys, Rng& rng) {
  std::vector<Disk*> drives;
  for (const auto* const kind : {&set.drives, &set.unwritable}) {
    for (const OpenDrive& drive : *kind) drives.push_back(drive.disk.get());
  }
  const FoundSlots slots = FoundSlots::on(drives);
  if (!slots.is_in_use()) return {};
  TRY_OK(slots.check_one_node());
  TRY(const SecretKey found, find_node_key(slots, config, drives, getenv, master_keys));
  key.set(found, rng);
  return {};
}

Result<void> create_node_key(const NodeKey& key, const Config& config, const std::vector<OpenDrive>& drives, KeyFacts facts,
                             std::vector<SecretKey> master_keys, NodeId node, Rng& rng) {
  std::vector<SlotDrive> targets;
  for (const OpenDrive& drive : drives) {
    facts.present.push_back({drive.identity.drive, drive.location.device});
    targets.push_back({drive.identity.drive, drive.disk.get(), true});
  }
  facts.configured = drives.size();
  const SecretKey made = SecretKey::random(rng);
  SlotPlan plan = plan_key_on_host(std::move(facts), made, config, {}).slots;
  plan.master_keys = std::move(master_keys);
  plan.notes.set_generation(1);
  plan.notes.set_node(static_cast<std::uint32_t>(node));
  TRY_OK(keep_slots(made, false, plan, targets, rng));
  key.set(made, rng);
  return {};
}

}  // namespace gabion::serve
