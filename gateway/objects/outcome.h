// How the object layer reports errors. The codes are those of S3, which has the most detailed set; other dialects map them.
#pragma once

#include "gateway/aws/error.h"

namespace gabion::gateway::objects {

using Failure = s3::S3Error;
template <class T = void>
using Outcome = s3::S3Result<T>;

inline constexpr s3::ErrorCode kQuotaExceeded{"QuotaExceeded", 403, "The quota is used up."};
inline constexpr s3::ErrorCode kAccountReadOnly{
    "AccountReadOnly", 403,
    "This account is read-only: you can download and delete, but not store. Please contact the operator of the service."};
inline constexpr s3::ErrorCode kTooManyBuckets{"TooManyBuckets", 400, "You have attempted to create more buckets than allowed"};
inline constexpr s3::ErrorCode kNoSuchEncryptionKey{"KMS.NotFoundException", 400, "The key does not exist."};
inline constexpr s3::ErrorCode kMalformedPolicy{"MalformedPolicy", 400,
                                                "Policies must be valid JSON and the first byte must be '{'"};
inline constexpr s3::ErrorCode kCopyTooLarge{
    "InvalidRequest", 400, "The specified copy source is larger than the maximum allowable size for a copy source: 5368709120"};
// The object's blocks were deleted between its lookup and the read.
inline constexpr s3::ErrorCode kReplacedMeanwhile{"ServiceUnavailable", 503,
                                                  "The object has just been replaced. Please try again."};
// A change that is conditional on a revision or sequence number lost against another one. Read again and retry.
inline constexpr s3::ErrorCode kChangedMeanwhile{"ServiceUnavailable", 503, "Please reduce your request rate."};
// A symlink or large object cannot be resolved: a loop, too many levels, or a target or segment that is missing or changed.
inline constexpr s3::ErrorCode kBrokenLink{"InvalidObjectState", 409, "The object refers to other objects that cannot be read."};

// Of disks.
inline constexpr s3::ErrorCode kNoSuchDisk{"NoSuchDisk", 404, "The disk does not exist."};
inline constexpr s3::ErrorCode kInvalidName{"InvalidName", 409, "A disk cannot have a file or folder of this name."};
inline constexpr s3::ErrorCode kNameTaken{"NameTaken", 409, "Another file or folder has this name."};
inline constexpr s3::ErrorCode kNodeMoved{"NodeMoved", 409, "Another file or folder is at this path now."};
inline constexpr s3::ErrorCode kParentMoved{"ParentMoved", 409, "The folder was moved or deleted."};
inline constexpr s3::ErrorCode kNodeIdTaken{"NodeIdTaken", 409, "Another file or folder has this id."};
inline constexpr s3::ErrorCode kStaleRevision{"StaleRevision", 412, "The file or folder has another revision now."};
inline constexpr s3::ErrorCode kFolderNotEmpty{"FolderNotEmpty", 409, "The folder is not empty."};
inline constexpr s3::ErrorCode kFileLocked{"FileLocked", 423, "Somebody has the file open."};
inline constexpr s3::ErrorCode kMoveIntoItself{"MoveIntoItself", 409, "A folder cannot be moved or copied into itself."};
inline constexpr s3::ErrorCode kPathTooLong{"PathTooLong", 409, "A path in the folder would be longer than 1024 bytes."};
inline constexpr s3::ErrorCode kRepeated{"Repeated", 409, "An operation with this token was carried out already."};
inline constexpr s3::ErrorCode kNotOnDisks{"NotSupportedOnDisks", 409, "A disk does not support this."};
inline constexpr s3::ErrorCode kCursorExpired{"CursorExpired", 410, "The changes since this cursor are no longer kept."};
inline constexpr s3::ErrorCode kForeignCursor{"ForeignCursor", 410, "The cursor is not one of this disk."};
inline constexpr s3::ErrorCode kListAgain{"ListAgain", 410,
                                          "A folder was moved into the shared folder or out of it. List it again."};
inline constexpr s3::ErrorCode kRestoreInProgress{
    "RestoreInProgress", 503, "The disk is being restored from a backup. It can be changed and synced when that is complete."};
inline constexpr s3::ErrorCode kChangesLeftOut{"ChangesLeftOut", 410, "The disk was restored to a time before this cursor."};
inline constexpr s3::ErrorCode kShareMoved{"ServiceUnavailable", 503, "The shared folder has just been moved. Please try again."};
inline constexpr s3::ErrorCode kNotInShares{"AccessDenied", 403, "Only the members of the whole disk can do this."};

}  // namespace gabion::gateway::objects
