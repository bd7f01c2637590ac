#include "server/rotation/master_key_history.h"

#include <algorithm>

#include "common/text.h"

namespace gabion::serve {
namespace {

constexpr int kLivesMax = 64;  // for a record of bounded size: the first one stands for those before it, too

bool is_among(const auto& all, const auto& one) { return std::find(all.begin(), all.end(), one) != all.end(); }

void add_wrapping(MasterKeyLife& life, const VaultWrapping& wrapping) {
  for (VaultWrapping& known : *life.mutable_vault()) {
    if (known.key() != wrapping.key()) continue;
    if (known.version() < wrapping.version()) known = wrapping;
    return;
  }
  *life.add_vault() = wrapping;
}

bool is_beyond_reach(const MasterKeyLife& life) { return life.by_hand() || life.given() || !life.files().empty(); }

// `life` is to stand for the one before it as well.
void absorb(MasterKeyLife& life, const MasterKeyLife& before) {
  life.set_on_drives(life.on_drives() || before.on_drives());
  life.set_given(life.given() || is_beyond_reach(before));
  for (const VaultWrapping& wrapping : before.vault()) add_wrapping(life, wrapping);
}

// What is left of the first `count` keys, which have all ended.
boost::json::object remains_json(const MasterKeyChange& change, int count, WallMicros ordered) {
  MasterKeyLife all = change.lives(count - 1);
  WallMicros since = all.ended_us(), plain_until = 0;
  boost::json::array discard;
  for (int i = 0; i < count; ++i) {
    const MasterKeyLife& life = change.lives(i);
    absorb(all, life);
    if (life.on_drives()) plain_until = life.ended_us();
    if (is_beyond_reach(life)) discard.emplace_back(life.name());
  }
  if (plain_until >= ordered) return {{"state", "keyOnDrives"}};
  boost::json::object out, in_vault;
  for (const VaultWrapping& wrapping : all.vault()) {
    if (wrapping.trimmed_us() == 0) in_vault[wrapping.key()] = wrapping.version();
    since = std::max<WallMicros>(since, wrapping.trimmed_us());
  }
  out["state"] = !in_vault.empty() ? "keyInVault" : !discard.empty() ? "keyWithOperators" : "unreadable";
  out["masterKey"] = all.name();
  out["masterKeyDropped"] = iso_date(all.ended_us());
  if (in_vault.empty() && discard.empty()) out["unreadableSince"] = iso_date(since);
  if (plain_until != 0) out["exceptWithCopiesFromBefore"] = iso_date(plain_until);
  if (!in_vault.empty()) out["vaultVersionsUpTo"] = std::move(in_vault);
  if (!discard.empty()) out["masterKeysToDiscard"] = std::move(discard);
  return out;
}

}  // namespace

void note_custody(MasterKeyChange& change, const std::string& current, std::uint32_t node, const MasterKeyPlace& place) {
  if (change.lives().empty()) change.add_lives()->set_name(current);
  const bool changing = change.step() != MasterKeyChange::DONE;
  if (changing && change.lives().rbegin()->name() != change.next()) change.add_lives()->set_name(change.next());
  const bool has_forgotten = change.step() == MasterKeyChange::FORGET && is_among(change.nodes(), node);
  for (MasterKeyLife& life : *change.mutable_lives()) {
    if (life.ended_us() != 0) continue;
    const bool is_next = life.name() == change.next();
    const Custody custody = place.custody(life.name());
    if (custody.on_drives) life.set_on_drives(true);
    if (custody.by_hand) life.set_by_hand(true);
    if (custody.left_behind || (is_next && change.given())) life.set_given(true);
    auto& files = *life.mutable_files();
    if (custody.in_file && !is_among(files, node)) files.Add(node);
    if (custody.in_file && has_forgotten && !is_next) files.erase(std::find(files.begin(), files.end(), node));
    if (custody.vault_key.empty()) continue;
    VaultWrapping wrapping;
    wrapping.set_key(custody.vault_key);
    wrapping.set_version(custody.vault_version);
    add_wrapping(life, wrapping);
    const bool is_oldest = life.vault_needed() == 0 || custody.vault_version < life.vault_needed();
    if (is_next && has_forgotten && is_oldest) life.set_vault_needed(std::max(custody.vault_version, 1u));
  }
}

void note_end(MasterKeyChange& change, WallMicros now) {
  auto& lives = *change.mutable_lives();
  for (MasterKeyLife& life : lives) {
    if (life.ended_us() == 0 && life.name() != change.next()) life.set_ended_us(now);
  }
  if (lives.size() <= kLivesMax) return;
  absorb(lives[1], lives[0]);
  lives.DeleteSubrange(0, 1);
}

Result<std::uint32_t> oldest_needed(const MasterKeyChange& change) {
  if (change.step() != MasterKeyChange::DONE) return Error(Errc::conflict, "the master key is being rotated");
  const std::uint32_t needed = change.lives().empty() ? 0 : change.lives().rbegin()->vault_needed();
  if (needed == 0) return Error(Errc::conflict, "nodes report which Vault key version they need when the master key is rotated");
  return needed;
}

void note_trimmed(MasterKeyChange& change, const std::string& vault_key, std::uint32_t oldest, WallMicros now) {
  for (MasterKeyLife& life : *change.mutable_lives()) {
    for (VaultWrapping& wrapping : *life.mutable_vault()) {
      if (wrapping.key() == vault_key && wrapping.version() < oldest && wrapping.trimmed_us() == 0) wrapping.set_trimmed_us(now);
    }
  }
}

boost::json::object backups_json(const MasterKeyChange& change, const gateway::data::Destruction& what) {
  if (what.master_keys().empty() || change.lives().empty()) return {{"state", "destroying"}};
  int last = 0;
  for (int i = 0; i < change.lives_size(); ++i) {
    if (is_among(what.master_keys(), change.lives(i).name())) last = i;
  }
  const MasterKeyLife& life = change.lives(last);
  if (life.on_drives()) return {{"state", "keyOnDrives"}};
  if (life.ended_us() == 0) return {{"state", "keyInUse"}, {"masterKey", life.name()}};
  return remains_json(change, last + 1, what.ordered_us());
}

}  // namespace gabion::serve
