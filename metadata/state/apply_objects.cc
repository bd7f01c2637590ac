#include <algorithm>

#include "common/encoding.h"
#include "common/planted_bugs.h"
#include "metadata/state/apply.h"
#include "metadata/state/apply_imported.h"

namespace gabion::metadata::apply {
namespace {

bool any_equals(const google::protobuf::RepeatedPtrField<std::string>& texts, const std::string& etag) {
  return std::find(texts.begin(), texts.end(), etag) != texts.end();
}

// A command that came twice without being recognised brings the blocks of the version that it replaces. If that manifest outlives
// the version, as one does that a follower holds, its removal would later collect blocks that are in use.
Result<bool> repeats_shared_manifest(Transaction& tx, const Manifest& manifest, const Version* replaced) {
  if (tx.totals().level < kLevelFollowers || manifest.blocks().empty()) return false;
  if (replaced == nullptr || replaced->manifest() == 0 || replaced->size() != manifest.size()) return false;
  TRY(const bool shared, is_shared(tx, replaced->manifest()));
  Manifest old;
  if (shared) TRY_OK(tx.read(Table::manifests, keys::manifest(replaced->manifest()), old));
  return !old.blocks().empty() && old.blocks(0).id() == manifest.blocks(0).id();
}

}  // namespace

std::string etag_of(const Version& version) {
  std::string text = hex_encode(as_bytes(version.etag()));
  if (version.etag_parts() != 0) text += "-" + std::to_string(version.etag_parts());
  return text;
}

std::optional<CommandResult> check_write(const Preconditions& conditions, const Version* current) {
  if (conditions.has_if_sequence() && conditions.if_sequence() != (current ? current->sequence() : 0)) return refuse(STALE);
  const bool if_match = conditions.if_match_any() || conditions.if_match_size() != 0;
  const bool if_none_match = conditions.if_none_match_any() || conditions.if_none_match_size() != 0;
  if (!if_match && !if_none_match) return std::nullopt;
  if (!current) return if_match ? std::optional(refuse(NO_SUCH_KEY)) : std::nullopt;
  const std::string etag = etag_of(*current);
  if (if_match && !conditions.if_match_any() && !any_equals(conditions.if_match(), etag)) {
    return refuse(PRECONDITION_FAILED, "If-Match");
  }
  if (conditions.if_none_match_any() || any_equals(conditions.if_none_match(), etag)) {
    return refuse(PRECONDITION_FAILED, "If-None-Match");
  }
  return std::nullopt;
}

Result<void> add_manifest(Transaction& tx, const Step& step, PutObject& command) {
  take_kept_blocks(tx, *command.mutable_manifest());
  tx.write(Table::manifests, keys::manifest(step.made), command.manifest());
  TRY_OK(enter_domain(tx, step.made, command.manifest()));
  add_stale_placements(tx, command.manifest(), *command.mutable_intents());
  return add_intents(tx, step.made, *command.mutable_intents());
}

Result<CommandResult> put_object(Transaction& tx, const Step& step, PutObject& command) {
  TRY(const bool in_bucket, takes_bucket(tx, command.bucket()));
  if (!in_bucket) return refuse(NO_SUCH_BUCKET);
  TRY(const Predecessors before, predecessors_of(tx, command, command.key()));
  TRY(auto obstacle, check_place(tx, step, command.bucket(), command.key(), command.version(), before, command.conditions()));
  if (obstacle) return *std::move(obstacle);
  if (auto refusal = check_write(command.conditions(), before.visible())) return *std::move(refusal);
  if (const auto why = before.held(step.lock_time_us); !why.empty()) return refuse(LOCKED, why);
  if (placed_by_dropped_ring(tx, command.manifest())) return refuse(STALE);
  if (planted(Bug::order_by_clock) && before.visible() != nullptr && before.visible()->modified_us() > step.time_us) {
    return CommandResult();
  }
  TRY(const bool kept, has_kept_blocks(tx, command.manifest()));
  if (!kept) return refuse(STALE, "blocks");
  if (command.has_append_at()) return append_object(tx, step, command, before);

  Version& version = *command.mutable_version();
  version.set_manifest(0);
  if (command.has_share()) {
    const ManifestId shared = command.share().manifest();
    // Counted before the old version's reference goes: it may be the same manifest.
    TRY(const Adoptable adoptable, Adoptable::of(tx, step, command.adopted()));
    TRY(const bool there, refer_to(tx, adoptable, shared));
    if (!there) return refuse(SOURCE_GONE);
    TRY_OK(adopt_repairs(tx, command.intents()));
    TRY_OK(wrap_as_adopted(tx, step, command.adopted()));
    TRY_OK(wrap_shared(tx, command.wrapped()));
    version.set_manifest(shared);
  } else if (command.has_manifest()) {
    TRY(const bool repeated, repeats_shared_manifest(tx, command.manifest(), before.replaced()));
    version.set_manifest(repeated ? before.replaced()->manifest() : step.made);
    TRY_OK(repeated ? add_reference(tx, version.manifest()) : add_manifest(tx, step, command));
  }
  TRY_OK(place_version(tx, step, command.bucket(), command.key(), version, before, command));
  CommandResult result;
  result.mutable_version()->Swap(&version);
  return result;
}

}  // namespace gabion::metadata::apply
