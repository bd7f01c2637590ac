// Versions of an object: whether a bucket keeps them, what may change about one that exists, and what a lock forbids.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html
#include "metadata/state/apply.h"
#include "metadata/state/expiry.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/tiering.h"
#include "metadata/state/tree.h"

namespace gabion::metadata::apply {
namespace {

// What forbids a new retention in place of the old one, as LOCKED tells it; empty: nothing, or the sender may bypass it. Anybody
// who may lock may make it longer.
std::string_view shortened(const Lock& old, const Lock& retention, WallMicros now, bool bypass_governance) {
  if (old.mode() == LOCK_NONE || old.until_us() <= now) return {};
  const bool longer = retention.mode() == old.mode() && retention.until_us() >= old.until_us();
  if (old.mode() == LOCK_COMPLIANCE) return longer ? "" : "COMPLIANCE";
  return longer || bypass_governance ? "" : "GOVERNANCE";
}

Result<std::optional<StoredVersion>> find_changed(Transaction& tx, const ChangeVersion& command) {
  if (command.has_version_id()) return find_version(tx, command.bucket(), command.key(), command.version_id());
  return find_current(tx, command.bucket(), command.key());
}

void replace_attributes(Transaction& tx, const Step& step, ChangeVersion& command, StoredVersion& stored) {
  Version& version = stored.version;
  const std::string& key = is_disk(command.bucket()) ? stored.walk.key : command.key();
  ChangeVersion::Attributes& attributes = *command.mutable_attributes();
  if (attributes.has_mtime_ns() && is_disk(command.bucket())) {
    Tree(tx, step, command.bucket()).set_mtime(command.key(), stored, attributes.mtime_ns());
  }
  if (attributes.has_content_type()) version.set_content_type(attributes.content_type());
  version.mutable_headers()->Swap(attributes.mutable_headers());
  version.mutable_user_metadata()->Swap(attributes.mutable_user_metadata());
  if (attributes.has_link())
    *version.mutable_link() = attributes.link();
  else
    version.clear_link();
  // On a disk it identifies the attributes, so it must advance even if the clock does not.
  const WallMicros advance = is_disk(command.bucket()) && tx.totals().level >= kLevelRights ? 1 : 0;
  version.set_posted_us(std::max<WallMicros>({step.time_us, version.modified_us(), version.posted_us() + advance}));
  unindex_expiry(tx, command.bucket(), key, version);
  version.set_delete_at_us(attributes.delete_at_us());
  index_expiry(tx, step, command.bucket(), key, version);
}

}  // namespace

std::string_view held_by(const Lock& lock, WallMicros now, bool bypass_governance) {
  if (lock.legal_hold()) return "LEGAL_HOLD";
  if (lock.until_us() <= now) return {};
  if (lock.mode() == LOCK_COMPLIANCE) return "COMPLIANCE";
  return lock.mode() == LOCK_GOVERNANCE && !bypass_governance ? "GOVERNANCE" : "";
}

Result<CommandResult> set_versioning(Transaction& tx, const Step&, SetVersioning& command) {
  TRY(auto bucket, bucket_record(tx, command.bucket()));
  if (!bucket) return refuse(NO_SUCH_BUCKET);
  const bool lock = bucket->object_lock() || command.object_lock();
  if (lock && command.versioning() != VERSIONING_ENABLED) return refuse(LOCKED);
  if (command.versioning() == VERSIONING_NEVER && bucket->versioning() != VERSIONING_NEVER) return refuse(STALE);
  bucket->set_versioning(command.versioning());
  bucket->set_object_lock(lock);
  bucket->set_mfa_delete(command.mfa_delete());
  tx.write(Table::other, keys::bucket_by_name(bucket->name()), *bucket);
  CommandResult result;
  *result.mutable_bucket() = *std::move(bucket);
  return result;
}

Result<CommandResult> change_version(Transaction& tx, const Step& step, ChangeVersion& command) {
  TRY(const bool in_bucket, takes_bucket(tx, command.bucket()));
  if (!in_bucket) return refuse(NO_SUCH_BUCKET);
  if (command.has_keep_folder()) return Tree(tx, step, command.bucket()).keep_folder(command.key(), command.keep_folder());
  TRY(auto found, find_changed(tx, command));
  if (!found) return refuse(command.has_version_id() ? NO_SUCH_VERSION : NO_SUCH_KEY);
  Version& version = found->version;
  if (version.delete_marker()) return refuse(command.has_version_id() ? NO_SUCH_VERSION : NO_SUCH_KEY, "delete marker");
  if (command.has_if_sequence() && command.if_sequence() != version.sequence()) return refuse(STALE);
  if (command.has_if_posted_us() && command.if_posted_us() != version.posted_us()) return refuse(STALE);
  if (command.has_restored_until_us() && version.tier() == 0) return refuse(STALE);
  if (command.has_attributes()) {
    if (const auto why = held_by(version.lock(), step.lock_time_us, false); !why.empty()) return refuse(LOCKED, why);
  }
  if (command.has_retention()) {
    const auto why = shortened(version.lock(), command.retention(), step.lock_time_us, command.bypass_governance());
    if (!why.empty()) return refuse(LOCKED, why);
    version.mutable_lock()->set_mode(command.retention().mode());
    version.mutable_lock()->set_until_us(command.retention().until_us());
  }
  if (command.has_legal_hold()) version.mutable_lock()->set_legal_hold(command.legal_hold());
  if (tx.totals().level >= kLevelClients && (command.has_retention() || command.has_legal_hold())) {
    if (command.has_legal_hold()) version.mutable_lock()->set_hold_off(!command.legal_hold());
    if (version.lock().ByteSizeLong() == 0) version.clear_lock();
  }
  if (command.has_tags()) version.mutable_tags()->Swap(command.mutable_tags()->mutable_tags());
  if (command.has_acl()) version.set_acl(std::move(*command.mutable_acl()));
  if (command.has_encryption()) version.set_encryption(std::move(*command.mutable_encryption()));
  if (command.has_attributes()) replace_attributes(tx, step, command, *found);
  if (command.has_restored_until_us()) {
    version.set_restored_until_us(command.restored_until_us());
    TRY_OK(queue_restore(tx, version));
  }
  write_version(tx, command.bucket(), command.key(), *found);
  note_change(tx, step, command.bucket(), command.key(), version);
  CommandResult result;
  result.mutable_version()->Swap(&version);
  return result;
}

}  // namespace gabion::metadata::apply
