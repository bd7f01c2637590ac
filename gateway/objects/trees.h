// Trees navigates and rearranges the disk in Call::bucket, and reads its change feed. A path is a key of the disk: that of a
// folder ends with a slash, and the root's is empty. Each operation authorizes itself. Thread-safe. References must outlive the
// tasks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/task.h"
#include "gateway/objects/call.h"
#include "gateway/objects/file_locks.h"
#include "metadata/tree.pb.h"

namespace gabion::gateway::objects {

struct Backend;

inline constexpr std::size_t kNodeIdBytes = 16;
inline constexpr std::size_t kNameBytesMax = 255;
inline constexpr std::size_t kEntriesPerPageMax = 10'000;

// kInvalidName unless a disk can have a file or folder of this name.
Outcome<> check_name(std::string_view name);
// The same for each name of a path, which may end with a slash, and for its length.
Outcome<> check_path(std::string_view path);
// "a/b/" for "a/b/c" and "a/b/c/"; empty for what is in the root.
std::string_view folder_of(std::string_view path);

// In nanoseconds: the time that a client reported, or else that of the write.
std::int64_t mtime_of(const metadata::Version& version);
// Nanoseconds from seconds since 1970, which may have a sign and a fraction.
std::optional<std::int64_t> parse_unix_time(std::string_view value);
// The time that rclone, s3fs and the Swift client store as the user metadata "mtime".
std::optional<std::int64_t> mtime_in(const TagSet& user_metadata);

// A sequence as callers see it. A file's revision is also the S3 version id of its current version.
std::string revision_text(const OpaqueIds& ids, std::uint64_t sequence);
std::optional<std::uint64_t> parse_revision(const OpaqueIds& ids, std::string_view text);
// 32 hexadecimal digits; "root" for the root, whose id is empty.
std::string node_text(std::string_view node);
std::optional<std::string> parse_node(std::string_view text);

struct NodeRef {
  NodeRef() = default;
  static NodeRef by_id(std::string id);
  static NodeRef by_path(std::string path);  // a folder's may lack the slash

  std::optional<std::string> node;
  std::string path;
};

// A file or folder: `state`, `path` and `version`. The version of a folder may have `delete_marker` set although it is live;
// `state.deleted` tells.
using Entry = metadata::TreeEntry;

struct PageQuery {
  PageQuery() = default;
  explicit PageQuery(std::string page, std::size_t most = 1000) : token(std::move(page)), limit(most) {}

  std::string token;  // EntryPage::next; empty: the first page
  std::size_t limit = 1000;
};

struct EntryPage {
  EntryPage() = default;

  Entry subject;  // the folder or file that was asked about
  std::vector<Entry> entries;
  std::string next;    // opaque and URL-safe; empty: there is no more. A page may be short or empty and still have it
  std::string cursor;  // of nodes(): the head of the feed when the page was read
};

struct ChangePage {
  ChangePage() = default;

  std::vector<metadata::JournalEntry> changes;  // each has `node`
  std::string cursor;
  bool more = false;
};

// What a restore from a backup means for the holder of a cursor from before it.
struct RestorePoint {
  RestorePoint() = default;

  enum class Later { none, lost, left_out };
  Later later = Later::none;  // the changes after `time` that the cursor has seen
  WallMicros time = 0;
  bool complete = false;  // a node that the restored state lacks did not exist at `time`
  std::string cursor;     // of the restored state; empty: unknown
  // Those to which `left_out` is limited, as the caller sees them; the other changes were lost. Empty: there is no limit.
  std::vector<std::string> prefixes;
};

struct ActivityPage {
  ActivityPage() = default;

  std::vector<metadata::JournalEntry> changes;  // newest first, with the paths of their time
  std::string next;                             // as in EntryPage
};

struct Move {
  Move() = default;

  std::string from, to;            // both end with a slash, or neither
  metadata::Preconditions source;  // if_node and if_sequence pin what was looked up
  metadata::Preconditions target;  // a file replaces a file unless these forbid it
  bool keeps_folder = false;       // the folder that it leaves stays, even if only its children implied it
};

class Trees {
 public:
  explicit Trees(const Backend& backend) : backend_(backend) {}

  // A live file or folder, for a caller that may read or list its path. NoSuchKey.
  task<Outcome<Entry>> find(const Call& call, const NodeRef& ref) const;
  // The live children of a folder, in the order of their paths. A file has none.
  task<Outcome<EntryPage>> children(const Call& call, const NodeRef& folder, const PageQuery& query) const;
  // The same with those that were deleted and can be restored. A path may also name a deleted file or folder.
  task<Outcome<EntryPage>> children_with_deleted(const Call& call, const NodeRef& folder, const PageQuery& query) const;
  // All versions and deletions at a file's path, the newest first. The path may be that of a deleted file.
  task<Outcome<EntryPage>> history(const Call& call, const NodeRef& file, const PageQuery& query) const;

  // The locks in the folders that the caller may list.
  task<Outcome<std::vector<FileLock>>> locks(const Call& call) const;
  // For a new lock that is stored in this generation: once this returns, no change that it forbids can commit. Authorizes
  // nothing.
  task<Outcome<>> fence_lock(const Call& call, const std::string& path, std::uint64_t generation) const;
  // Ends the locks of a path, for their creator or a manager.
  task<Outcome<>> unlock(const Call& call, const std::string& path) const;
  // kQuotaExceeded unless so much could be written now. Old versions may be erased for it, as for a write.
  task<Outcome<>> check_room(const Call& call, std::uint64_t bytes, std::uint64_t objects) const;

  // --- For a caller that may list the whole disk. ---

  // All live nodes by id, without paths, so that moves hide none.
  task<Outcome<EntryPage>> nodes(const Call& call, const PageQuery& query) const;
  task<Outcome<EntryPage>> search(const Call& call, const std::string& text, const PageQuery& query) const;
  // What can be restored. A folder stands for everything that was deleted with it.
  task<Outcome<EntryPage>> trash(const Call& call, const PageQuery& query) const;
  // The changes of a file, or of a folder and what was below it.
  task<Outcome<ActivityPage>> activity(const Call& call, const NodeRef& ref, const PageQuery& query) const;
  // The version that has the content of an earlier state; absent if it has expired.
  task<Outcome<std::optional<Entry>>> find_content(const Call& call, const metadata::NodeState& state) const;
  // kCursorExpired, kForeignCursor, kListAgain or kChangesLeftOut. Waits up to `wait`, without its admission slot.
  task<Outcome<ChangePage>> changes(const Call& call, const std::string& cursor, std::size_t limit, Duration wait = {}) const;
  // For a cursor that changes() refuses. kForeignCursor unless a restore is the reason.
  task<Outcome<RestorePoint>> restore_point(const Call& call, const std::string& cursor) const;
  // Tells restore_point() that the folder is about to be rewound. `cursor` is that of the moment, or empty if
  // the server has nothing to undo. The caller has checked the right to write there.
  task<Outcome<>> record_rewind(const Call& call, const std::string& folder, const std::string& cursor) const;
  // The cursor of a moment, or without one of the present. kCursorExpired.
  task<Outcome<std::string>> cursor_at(const Call& call, std::optional<WallMicros> moment) const;
  // The sequence up to which a cursor has seen the disk; kForeignCursor. Without one, that of the present, for any caller.
  task<Outcome<std::uint64_t>> sequence_at(const Call& call, std::optional<std::string> cursor) const;
  // When anything in the disk last changed; 0 if nothing has.
  task<Outcome<WallMicros>> last_change(const Call& call) const;

  // --- Changes. Files and folders are created with Objects::put(), and deleted with Objects::remove(). ---

  // Atomic, whatever is below a folder. Returns the new current version.
  task<Outcome<metadata::Version>> move(const Call& call, const Move& move) const;
  // Brings deleted files back by removing their delete markers, in one commit and with a result for each. Each entry has
  // `marker`; at most 1,000. The caller needs the rights to read the versions and write the paths, but not to erase history.
  task<Outcome<std::vector<Outcome<>>>> undelete(const Call& call, const std::vector<Entry>& files) const;
  // A deleted file whose name was used again is *buried*. Makes one live at a free path, with its id and history. `file` has
  // `marker`.
  task<Outcome<metadata::Version>> restore_buried(const Call& call, const Entry& file, const std::string& to) const;
  // Keeps a folder that find() has returned from ending when S3 or Swift empties it. Does nothing for a file.
  task<Outcome<>> keep_folder(const Call& call, const Entry& folder) const;
  // Erases a noncurrent version that is empty, or whose bytes the call has written again. The caller needs the right to write the
  // path, and no policy may keep it from erasing versions there, but it need not be a manager.
  task<Outcome<>> erase_redundant_version(const Call& call, const std::string& path, const metadata::Version& version) const;
  // The version that an earlier call of this caller with the same Call::token has committed; absent if none has.
  task<Outcome<std::optional<metadata::Version>>> find_result(const Call& call) const;

 private:
  const Backend& backend_;
};

}  // namespace gabion::gateway::objects
