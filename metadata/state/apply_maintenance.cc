#include <algorithm>
#include <map>

#include "common/bytes.h"
#include "metadata/state/apply.h"
#include "metadata/state/block_index.h"
#include "metadata/state/journal_bounds.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/sharing.h"
#include "metadata/state/version_log.h"

namespace gabion::metadata::apply {

Result<bool> may_be_followed(Transaction& tx, BucketId bucket) {
  if (!tx.range()->touches(bucket)) return false;
  if (tx.range()->group == kRootGroup) return tx.exists(Table::other, keys::bucket_by_id(bucket));
  BucketAccess access;
  TRY_OK(tx.read(Table::other, keys::access(bucket), access));
  return !access.gone();
}

namespace {

// Leaves out the blocks that were deleted since: nothing would ever take their intents away.
Result<void> add_live_intents(Transaction& tx, const google::protobuf::RepeatedPtrField<RepairIntent>& intents) {
  ManifestId id = 0;
  Manifest manifest;
  for (const RepairIntent& intent : intents) {
    if (std::exchange(id, intent.manifest()) != intent.manifest()) {
      manifest.Clear();
      TRY_OK(tx.read(Table::manifests, keys::manifest(id), manifest));
    }
    const auto is_named = [&](const Block& block) { return block.id() == intent.block(); };
    if (std::any_of(manifest.blocks().begin(), manifest.blocks().end(), is_named)) TRY_OK(add_intent(tx, intent));
  }
  return {};
}

}  // namespace

Result<void> adopt_repairs(Transaction& tx, const google::protobuf::RepeatedPtrField<RepairIntent>& intents) {
  if (tx.totals().level < kLevelLinks) return {};  // a replica of an older release would ignore them
  return add_live_intents(tx, intents);
}

Result<CommandResult> add_repairs(Transaction& tx, const Step& step, AddRepairs& command) {
  TRY_OK(add_live_intents(tx, command.intents()));
  return CommandResult();
}

Result<CommandResult> finish_repair(Transaction& tx, const Step& step, FinishRepair& command) {
  RepairIntent stored;
  std::string row = keys::repair(command.block());
  TRY(const bool found, tx.read(Table::other, row, stored));
  if (!found) return CommandResult();
  auto& shards = *stored.mutable_shards();
  const auto healed = [&command](std::uint32_t shard) {
    return std::find(command.shards().begin(), command.shards().end(), shard) != command.shards().end();
  };
  shards.erase(std::remove_if(shards.begin(), shards.end(), healed), shards.end());
  if (!shards.empty()) {
    tx.write(Table::other, std::move(row), stored);
    return CommandResult();
  }
  tx.erase(Table::other, std::move(row));
  --tx.totals().repairs;
  return CommandResult();
}

Result<CommandResult> confirm_doomed(Transaction& tx, const Step& step, ConfirmDoomed& command) {
  CommandResult result;
  for (const ManifestId id : command.manifests()) {
    Doomed doomed;
    TRY(const bool found, tx.read(Table::other, keys::doomed(id), doomed));
    if (!found) continue;
    TRY(const bool alive, contents_live(tx, id));
    if (alive) continue;
    result.add_confirmed(id);
    if (doomed.confirmed()) continue;
    doomed.set_confirmed(true);
    tx.write(Table::other, keys::doomed(id), doomed);
  }
  return result;
}

namespace {

Result<void> finish_erased(Transaction& tx, ManifestId id, bool may_have_links) {
  Doomed doomed;
  TRY(const bool found, tx.read(Table::other, keys::doomed(id), doomed));
  if (found && !doomed.confirmed()) return {};
  if (found) {
    unindex_doomed(tx, doomed);
    tx.erase(Table::other, keys::doomed(id));
    --tx.totals().doomed;
  }
  return may_have_links ? erase_links(tx, id) : Result<void>();
}

// `release` is null for a collector below kLevelLinks.
Result<void> finish_entry(Transaction& tx, ManifestId id, const FinishDoomed::Release* release) {
  Doomed doomed;
  TRY(const bool found, tx.read(Table::other, keys::doomed(id), doomed));
  if (!found) return {};
  TRY(const bool alive, contents_live(tx, id));  // it came back from another group
  if (release != nullptr && release->doomed_us() != doomed.doomed_us()) return {};
  if (!alive && !doomed.confirmed()) return {};
  if (!alive && release == nullptr) TRY_OK(erase_links(tx, id));
  if (!alive && release != nullptr) {
    TRY(const bool is_current, release_links(tx, *release));
    if (!is_current) return {};
  }
  if (!alive) unindex_doomed(tx, doomed);
  tx.erase(Table::other, keys::doomed(id));
  --tx.totals().doomed;
  return {};
}

}  // namespace

Result<CommandResult> finish_doomed(Transaction& tx, const Step& step, FinishDoomed& command) {
  for (const ManifestId id : command.manifests()) TRY_OK(finish_entry(tx, id, nullptr));
  TRY(const bool has_split_links, tx.exists(Table::other, keys::split_links()));
  const bool may_have_links = has_split_links || !tx.range()->covers({}, {});
  for (const ManifestId id : command.erased()) TRY_OK(finish_erased(tx, id, may_have_links));
  for (const FinishDoomed::Release& release : command.released()) TRY_OK(finish_entry(tx, release.contents(), &release));
  return CommandResult();
}

// The oldest entries of each bucket, also of buckets that are gone.
Result<CommandResult> trim_journal(Transaction& tx, const Step& step, TrimJournal& command) {
  CommandResult result;
  TRY(const bool trimmed_versions, trim_version_logs(tx, step, command.before_us()));
  result.set_more(trimmed_versions);
  if (trimmed_versions) return result;
  std::vector<std::string> old;
  std::map<BucketId, std::string> marks;
  BucketId bucket = 0;
  bool is_followed = false;
  TRY(const auto rows, tx.scan_queue(Table::journal, {}));
  while (rows->valid() && old.size() < command.limit()) {
    JournalEntry entry;
    if (!entry.ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "a journal entry is damaged");
    }
    if (const BucketId of_entry = load_be64(rows->key().data()); of_entry != bucket && tx.totals().level >= kLevelDisks) {
      bucket = of_entry;
      TRY(is_followed, may_be_followed(tx, bucket));
    }
    if (entry.time_us() < (is_followed && is_disk(bucket) ? command.disks_before_us() : command.before_us())) {
      if (is_followed) marks[bucket] = encode_trim_mark(entry);
      old.emplace_back(rows->key());
      rows->next();
      continue;
    }
    // This bucket's later entries stay as well.
    const std::string next = keys::successor(rows->key().substr(0, keys::kBucketSize));
    if (next.empty()) break;
    TRY_OK(tx.seek_queue(Table::journal, *rows, next, {}));
  }
  TRY_OK(rows->status());
  result.set_more(old.size() == command.limit() && command.limit() != 0);
  for (std::string& key : old) tx.erase(Table::journal, std::move(key));
  for (auto& [trimmed, mark] : marks) tx.put(Table::other, keys::trim_mark(trimmed), std::move(mark));
  return result;
}

}  // namespace gabion::metadata::apply
