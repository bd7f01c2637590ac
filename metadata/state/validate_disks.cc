#include "metadata/state/validate_disks.h"

#include <algorithm>

#include "metadata/state/tree_rows.h"

namespace gabion::metadata {
namespace {

Result<void> demand(bool holds, const char* otherwise) { return holds ? Result<void>() : Error(Errc::invalid, otherwise); }
bool is_id_or_empty(const std::string& id) { return id.empty() || id.size() == tree::kNodeSize; }

// Only an `original` version may be a delete marker.
Result<void> check_disk_version(BucketId bucket, const std::string& path, const Version& version, bool original = false) {
  if (!is_disk(bucket)) return demand(!version.has_entry(), "only a disk has nodes");
  TRY_OK(demand(tree::is_valid_path(path), "a path has a name that a disk cannot have"));
  TRY_OK(demand(is_id_or_empty(version.entry().node()), "a node id is not 16 bytes"));
  TRY_OK(demand(version.checksum().algorithm() != SHA256 || version.checksum().value().size() == 32, "a digest is not 32 bytes"));
  TRY_OK(demand(original || !version.delete_marker(), "a file of a disk gets a delete marker only by its deletion"));
  return demand(!version.has_link() && !version.has_lock(), "a disk has no links or locks");
}

Result<void> check_disk_put(const PutObject& put) {
  TRY_OK(check_disk_version(put.bucket(), put.key(), put.version(), put.imported().original()));
  if (!is_disk(put.bucket())) return {};
  const bool has_content = put.has_manifest() || put.has_share() || put.version().size() != 0;
  TRY_OK(demand(!tree::is_folder(put.key()) || !has_content, "a folder has no content"));
  return demand(!put.has_append_at(), "a file of a disk cannot be appended to");
}

Result<void> check_disk_completion(const CompleteUpload& complete) {
  if (!is_disk(complete.bucket())) return demand(complete.target().empty(), "only an upload to a disk has a target");
  const std::string& path = complete.target().empty() ? complete.key() : complete.target();
  TRY_OK(demand(!tree::is_folder(path), "a folder has no content"));
  return check_disk_version(complete.bucket(), path, complete.version());
}

Result<void> check_move(const MoveNode& move) {
  TRY_OK(demand(is_disk(move.bucket()), "only a disk has nodes"));
  TRY_OK(demand(tree::is_valid_path(move.key()), "a path has a name that a disk cannot have"));
  TRY_OK(demand(tree::is_folder(move.key()) == tree::is_folder(move.source()), "a move does not turn a file into a folder"));
  if (move.has_restored_marker()) return demand(!tree::is_folder(move.key()), "only a file is restored by a move");
  const bool is_inside = tree::is_folder(move.source()) ? move.key().starts_with(move.source()) : move.key() == move.source();
  return demand(!is_inside, "a node cannot be moved into itself");
}

Result<void> check_disk_deletion(const DeleteObject& deletion) {
  return demand(is_id_or_empty(deletion.deletion()), "the id of a deletion is not 16 bytes");
}

}  // namespace

Result<void> validate_for_disks(const Command& command) {
  TRY_OK(demand(is_id_or_empty(command.token()), "the token of a command is not 16 bytes"));
  switch (command.op_case()) {
    case Command::kPutObject: return check_disk_put(command.put_object());
    case Command::kCreateUpload: {
      const Upload& upload = command.create_upload().upload();
      return check_disk_version(command.create_upload().bucket(), upload.key(), upload.attributes());
    }
    case Command::kCompleteUpload: return check_disk_completion(command.complete_upload());
    case Command::kFenceLock: return demand(is_disk(command.fence_lock().bucket()), "only a disk has file locks");
    case Command::kMoveNode: return check_move(command.move_node());
    case Command::kRenameObject: return demand(!is_disk(command.rename_object().bucket()), "the nodes of a disk are moved");
    case Command::kDeleteObject: return check_disk_deletion(command.delete_object());
    case Command::kDeleteObjects:
      for (const DeleteObject& deletion : command.delete_objects().objects()) TRY_OK(check_disk_deletion(deletion));
      return {};
    case Command::kChangeVersion: {
      const ChangeVersion& change = command.change_version();
      const bool is_folder = is_disk(change.bucket()) && tree::is_folder(change.key());
      TRY_OK(demand(is_folder || !change.has_keep_folder(), "only a folder of a disk is kept"));
      const bool locks = change.has_retention() || change.has_legal_hold();
      return demand(!is_disk(change.bucket()) || !(locks || change.attributes().has_link()), "a disk has no links or locks");
    }
    case Command::kSetVersioning: {
      const SetVersioning& set = command.set_versioning();
      const bool stays = set.versioning() == VERSIONING_ENABLED && !set.object_lock();
      return demand(!is_disk(set.bucket()) || stays, "a disk always keeps versions, and has no locks");
    }
    case Command::kCreateBucket:
      return demand(!command.create_bucket().disk() || !command.create_bucket().object_lock(), "a disk has no links or locks");
    default: return {};
  }
}

bool needs_disks(const Command& command) {
  const CreateBucket& create = command.create_bucket();
  return !command.token().empty() || command.has_move_node() || create.disk() || !create.home_of().empty() ||
         command.set_document().kind() == DOCUMENT_MEMBERS ||
         std::ranges::count(create.documents(), DOCUMENT_MEMBERS, &Document::kind) != 0;
}

}  // namespace gabion::metadata
