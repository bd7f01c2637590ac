// RenameObject: the version that has the old name is made anew under the new one, with the same bytes, and
// the old name is deleted. Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_RenameObject.html
#include "metadata/state/apply.h"

namespace gabion::metadata::apply {

Result<CommandResult> rename_object(Transaction& tx, const Step& step, RenameObject& command) {
  CommandResult result;
  TRY(const auto earlier, find_remembered(tx, command.token()));
  if (earlier) {
    if (!result.ParseFromString(*earlier)) return Error(Errc::corrupt, "the result of an earlier renaming is damaged");
    return result;
  }
  const BucketId bucket = command.bucket();
  TRY(const bool in_bucket, takes_bucket(tx, bucket));
  if (!in_bucket) return refuse(NO_SUCH_BUCKET);
  if (!tx.range()->owns(bucket, command.source())) return refuse(SOURCE_ELSEWHERE);
  TRY(const Predecessors source, find_predecessors(tx, bucket, command.source(), command.versioning()));
  if (source.visible() == nullptr || source.visible()->sequence() != command.source_sequence()) return refuse(STALE, "source");
  TRY(const Predecessors before, find_predecessors(tx, bucket, command.key(), command.versioning()));
  if (auto refusal = check_write(command.conditions(), before.visible())) return *std::move(refusal);
  for (const Predecessors* going : {&source, &before}) {
    if (const auto why = going->held(step.lock_time_us); !why.empty()) return refuse(LOCKED, why);
  }

  Version version = *source.visible();
  // Counted before the old name's reference goes.
  if (version.manifest() != 0) TRY_OK(add_reference(tx, version.manifest()));
  TRY_OK(add_version(tx, step, bucket, command.key(), version, before));
  DeleteObject removal;
  removal.set_bucket(bucket);
  removal.set_key(command.source());
  removal.set_versioning(command.versioning());
  TRY(const CommandResult removed, delete_object(tx, step, removal));
  GABION_CHECK(removed.outcome() == APPLIED, "what was found to be there can be deleted");
  result.mutable_version()->Swap(&version);
  result.set_detail(command.wish());
  TRY_OK(remember(tx, command.token(), result.SerializeAsString()));
  return result;
}

}  // namespace gabion::metadata::apply
