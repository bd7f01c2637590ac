#include "server/local/key_keeper.h"

#include <algorithm>
#include <cstdlib>

#include "common/crypto/digest.h"
#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "metadata/level.h"
#include "server/keys/audit_key.h"
#include "server/keys/kept_text.h"
#include "server/keys/small_file.h"

namespace gabion::serve {
namespace {

using Exposure = metadata::cluster::DriveExposure;

constexpr Duration kLookInterval = std::chrono::minutes(1);  // at the drives and the host key, while nothing else changes

// An emptied mount point must not get a share.
bool is_still_there(const SlotDrive& drive) {
  const auto identity = chunkserver::read_identity(*drive.disk);
  return identity && identity->drive == drive.id;
}

// It may belong to another user.
bool has_file(Disk* drive, const char* name) {
  const auto names = drive->list("");
  return names && std::ranges::count(*names, name) != 0;
}

Result<void> mend_small_files(Disk& drive, const NodeKey& key) {
  TRY_OK(chunkserver::mark_encrypted(drive));
  for (const char* const name : {kCredentialsFile, kMasterKeyFile, kWrappedKeyFile, kKeyNameFile, kAuditKeyFile}) {
    if (needs_rewriting(drive, name, key)) TRY_OK(copy_kept({&drive}, name, key, drive));
  }
  return {};
}

}  // namespace

struct KeyKeeper::Wish {
  KeyFacts facts;
  std::vector<SlotDrive> drives;   // that take writes
  std::vector<SlotDrive> retired;  // replaced or removed, and still attached
  std::vector<SecretKey> master_keys;
  KeyNotes notes;
  bool is_rotated = false, has_distant_peer = false;

  // Changes whenever the slots may have to.
  std::string summary() const {
    std::string text = fmt::format("{} {} {} {} {} {}", erasure::to_string(facts.code), facts.has_peers, names_of(master_keys),
                                   is_rotated, has_distant_peer, notes.SerializeAsString());
    for (const DriveId& id : facts.staying) text += fmt::format(" staying {}", id.raw());
    for (const DriveId& id : facts.out) text += fmt::format(" out {}", id.raw());
    for (const KeyFacts::Drive& drive : facts.present) text += fmt::format(" present {}", drive.id.raw());
    for (const SlotDrive& drive : drives) text += fmt::format(" {} {}", drive.is_converted, drive.id.raw());
    return text;
  }
};

KeyKeeper::KeyKeeper(NodeBase& node)
    : Periodic(node.clock, {"node-key", "cannot store the node key on all drives, will retry", std::chrono::seconds(2)}),
      node_(node) {}

KeyKeeper::Wish KeyKeeper::wish() {
  Wish wish;
  add_cluster_facts(wish.facts, node_.state(), node_.self);
  wish.facts.configured = node_.config.drives.size();
  for (const auto& drive : node_.drives.all()) {
    if (metadata::cluster::find_drive(node_.state(), drive->id()) != nullptr) {
      listed_.insert(drive->id());
    } else if (listed_.contains(drive->id())) {
      if (drive->takes_writes()) wish.retired.push_back({drive->id(), &drive->disk});
      continue;
    }
    if (drive->up) wish.facts.present.push_back({drive->id(), drive->open.location.device});
    if (drive->takes_writes()) wish.drives.push_back({drive->id(), &drive->disk, is_converted(drive->id())});
  }
  wish.master_keys = master_keys_.empty() ? node_.secrets.master_key.all() : master_keys_;
  wish.notes.set_node(static_cast<std::uint32_t>(node_.self));
  *wish.notes.mutable_added_drives() = node_.membership.record().added_drives();
  if (!node_.key.is_set()) {
    if (node_.secrets.place->where() == MasterKeyPlace::Where::drives)
      wish.notes.set_exposed_master_keys(names_of(wish.master_keys));
    const std::string& authority = node_.state().authority_certificate();
    if (!authority.empty()) wish.notes.set_exposed_authority(sha256(as_bytes(authority)));
  }
  wish.is_rotated = is_rotated_;
  wish.has_distant_peer = has_distant_peer_;
  return wish;
}

Result<KeyKeeper::Kept> KeyKeeper::write(Wish wish) {
  std::erase_if(wish.drives, [](const SlotDrive& drive) { return !is_still_there(drive); });
  std::vector<Disk*> disks;
  disks.reserve(wish.drives.size());
  for (const SlotDrive& drive : wish.drives) disks.push_back(drive.disk);
  if (disks.empty()) return Error(Errc::unavailable, "no drive takes writes");
  const FoundSlots found = FoundSlots::on(disks);
  const auto any_has = [&disks](const char* name) {
    return std::ranges::any_of(disks, [name](Disk* disk) { return has_file(disk, name); });
  };

  const KeyNotes stored = found.notes();
  KeyNotes& notes = wish.notes;
  notes.set_generation(stored.generation());
  notes.set_is_code_saved(stored.is_code_saved() || any_has(kCodeSavedFile));
  if (node_.key.is_set() && !wish.is_rotated) {
    notes.set_exposed_master_keys(stored.exposed_master_keys());
    notes.set_exposed_authority(stored.exposed_authority());
  }
  if (notes.SerializeAsString() != stored.SerializeAsString()) notes.set_generation(stored.generation() + 1);

  KeyFacts& facts = wish.facts;
  // The shares stay until the move of the master key is finished, as an operator may still call it off.
  facts.has_master_key =
      node_.secrets.place->where() == MasterKeyPlace::Where::drives || (any_has(kMasterKeyFile) && !found.was_guarded());
  if (const char* const file = std::getenv("GABION_MASTER_KEY_FILE")) facts.master_key_device = locate_directory(file).device;
  const bool relies_on_peers = wish.has_distant_peer || (found.is_in_use() && !found.has_plaintext());
  facts.has_second_way = notes.is_code_saved() || (facts.has_peers && relies_on_peers);

  // An attempt that was interrupted may have marked its key as in use on some drives.
  const std::optional<SecretKey> begun = node_.key.is_set() ? node_.key.secret() : found.open_with(wish.master_keys);
  const SecretKey key = begun.value_or(SecretKey::random(node_.rng));
  KeyPlan plan = plan_key_on_host(facts, key, node_.config, found.host_key_file());
  plan.slots.master_keys = std::move(wish.master_keys);
  plan.slots.notes = notes;
  TRY(const bool is_split, keep_slots(key, node_.key.is_set(), plan.slots, wish.drives, node_.rng));
  for (const SlotDrive& drive : wish.retired) {
    if (is_split && is_still_there(drive)) TRY_OK(erase_own_slots(*drive.disk));
  }
  if (!node_.key.is_set()) {
    LOG(info, "serve", "encrypting what the drives hold in plaintext; `gabion admin status` shows the progress");
    node_.key.set(key, node_.rng);
  }
  for (Disk* const disk : disks) TRY_OK(mend_small_files(*disk, node_.key));
  if (any_has(kCodeSavedFile)) TRY_OK(forget_text(disks, kCodeSavedFile));
  const FoundSlots kept = FoundSlots::on(disks);
  if (plan.exposure == Exposure::NONE && kept.is_from_before_key()) plan.exposure = Exposure::FREE_BLOCKS;
  // A holder that is absent keeps the plaintext on the others.
  if (!plan.slots.has_plaintext && kept.has_plaintext()) plan.exposure = Exposure::ONE_VOLUME;
  return Kept{plan.exposure, facts.has_master_key, notes, std::move(wish.drives)};
}

task<Result<void>> KeyKeeper::carry_out(Wish wish) {
  if (!node_.key.is_set() && node_.state().level() < metadata::kNewestLevel) co_return Result<void>();
  last_wish_ = wish.summary();
  next_look_ = node_.clock.now() + kLookInterval;
  auto writing = [this, wish = std::move(wish)]() mutable { return write(std::move(wish)); };
  auto kept = co_await offload(node_.key_writes, std::move(writing));
  if (!kept) last_wish_.clear();
  CO_TRY(kept_, std::move(kept));
  for (const SlotDrive& drive : kept_.drives) {
    if (drive.is_converted) converted_.insert(drive.id);
  }
  co_return Result<void>();
}

task<void> KeyKeeper::stop() {
  co_await Periodic::stop();
  if (node_.key.is_set() && !last_wish_.empty() && wish().summary() != last_wish_) note_outcome(co_await keep());
}

task<Result<void>> KeyKeeper::keep() { return carry_out(wish()); }

task<Result<void>> KeyKeeper::keep_master_keys(std::vector<SecretKey> keys) {
  master_keys_ = std::move(keys);
  if (!node_.key.is_set()) co_return Result<void>();
  const Result<void> kept = co_await keep();
  co_return kept ? kept : kept.error().as(Errc::unavailable);
}

task<Result<void>> KeyKeeper::step(Context) {
  Wish now = wish();
  // A command that runs beside the node may delete the master key, or confirm the recovery code.
  const bool awaits_command = kept_.exposure == Exposure::CODE_NOT_SAVED ||
                              (kept_.has_master_key && node_.secrets.place->where() != MasterKeyPlace::Where::drives);
  if (!awaits_command && now.summary() == last_wish_ && node_.clock.now() < next_look_) co_return Result<void>();
  co_return co_await carry_out(std::move(now));
}

}  // namespace gabion::serve
