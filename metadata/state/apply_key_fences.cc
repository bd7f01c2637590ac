// Versions of keys that nothing new may be under: see FenceKeys in records.proto. One row for each key, which no trimming
// removes, so that a group that is split off has those of its parent.
#include "metadata/state/apply.h"
#include "metadata/wrapped_keys.h"

namespace gabion::metadata::apply {
namespace {

// 0: it has no fence.
Result<std::uint32_t> oldest_key_version(Transaction& tx, std::string_view key) {
  std::string row;
  TRY(const bool found, tx.get(Table::other, keys::key_fence(key), row));
  if (!found) return std::uint32_t{0};
  if (row.size() != sizeof(std::uint32_t)) return Error(Errc::corrupt, "the fence of a key is damaged");
  return load_le<std::uint32_t>(row.data());
}

template <class Put>
Result<bool> puts_fenced_key(Transaction& tx, const Put& put) {
  for (const AdoptedManifest& each : put.adopted()) {
    TRY(const bool fenced, is_fenced(tx, each.manifest().wrapped_key()));
    if (fenced) return true;
  }
  for (const WrappedAnew& each : put.wrapped()) {
    TRY(const bool fenced, is_fenced(tx, each.key()));
    if (fenced) return true;
  }
  return is_fenced(tx, put.manifest().wrapped_key());
}

}  // namespace

Result<CommandResult> fence_keys(Transaction& tx, const Step& step, FenceKeys& command) {
  for (const FenceKeys::Fence& fence : command.fences()) {
    TRY(const std::uint32_t oldest, oldest_key_version(tx, fence.key()));
    if (fence.oldest() <= oldest) continue;
    std::string row(sizeof oldest, '\0');
    store_le(row.data(), fence.oldest());
    tx.put(Table::other, keys::key_fence(fence.key()), std::move(row));
  }
  return CommandResult();
}

Result<bool> is_fenced(Transaction& tx, std::string_view wrapped) {
  const auto by = wrapping_of(wrapped);
  if (!by) return false;
  TRY(const std::uint32_t oldest, oldest_key_version(tx, by->key));
  return by->version < oldest;
}

Result<bool> brings_fenced_key(Transaction& tx, const Command& command) {
  switch (command.op_case()) {
    case Command::kPutObject: return puts_fenced_key(tx, command.put_object());
    case Command::kPutPart: return puts_fenced_key(tx, command.put_part());
    case Command::kTransitionVersion: return is_fenced(tx, command.transition_version().bytes().wrapped_key());
    case Command::kRewrapKeys:
      for (const RewrapKeys::Key& key : command.rewrap_keys().keys()) {
        TRY(const bool fenced, is_fenced(tx, key.to()));
        if (fenced) return true;
      }
      return false;
    default: return false;
  }
}

}  // namespace gabion::metadata::apply
