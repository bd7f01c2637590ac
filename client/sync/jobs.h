// Jobs runs the slow work of a sync in the background: hashing, downloads and changes on the server. Jobs finish in any order,
// and an item has at most one at a time. Calls do not block and belong to the engine's thread.
//
// A job that fails with Errc::conflict found that a file or node is not as the engine saw it, and is planned again soon. Any
// other message is shown to the user beside the file's path. A change that fails may still have been applied: the feed tells.
#pragma once

#include <string>
#include <vector>

#include "client/sync/files.h"

namespace gabion::sync {

// Files up to this size are uploaded in batches, and never wait behind larger ones.
inline constexpr std::uint64_t kSmallFileMax = 1 * MiB;

struct Job {
  enum class Action {
    hash,         // `file`
    download,     // `node` at `revision`, from `path`; `content`, `size` and, if the server has one, `digest`. The local
                  // `file` with `replaced_digest`, if there is one, may have pieces of it
    make_folder,  // `node` as `name` in `parent`
    upload,       // `file`, which must have `digest`, as `node` to `name` in `parent`, which is `path`. It replaces `revision`,
                  // whose digest is `replaced_digest`; without a revision the name must be free
    move,         // `node` at `revision` to `name` in `parent`
    move_in,      // `source_node` of `source_disk`, as `node` to `name` in `parent`
    remove,       // `node` at `revision`; a folder only if it is empty. Jobs with the same `deletion` are one item of the trash
  };

  Action action = Action::hash;
  Key key = 0;
  Seen file;
  Seen twin;  // of a download: a local file with its digest, if one is known
  std::string node;
  std::string revision;
  std::string content;
  std::string digest;
  std::string replaced_digest;
  std::uint64_t size = 0;
  std::string parent;
  std::string name;
  std::string path;     // in the disk
  std::string kms_key;  // of a new file
  std::string deletion;
  bool moves_away = false;  // the deletion is part of a move to another disk
  std::string source_disk, source_node;

  std::string seen;  // of a removal: the feed's cursor. The server refuses it if a folder above the node was moved after that
  // What a placeholder needs of a download, with its `name`.
  std::string locator;
  std::int64_t mtime_ns = 0;
  std::string compared_digest;  // of the local file, if the download is to show whether both have the same bytes
};

struct JobOutput {
  std::string digest;  // of a hashed or downloaded file
  Staged staged;       // of a download
};

struct FinishedJob {
  Key key = 0;
  Result<JobOutput> result;
  bool is_forbidden = false;  // the server does not let this user make the change
  bool is_lost = false;       // the file was a placeholder whose content is gone, and has left the folder
  bool is_id_taken = false;   // the disk has a node with the new one's id
};

class Jobs {
 public:
  virtual ~Jobs() = default;
  virtual void start(std::vector<Job> jobs) = 0;
  // The job still finishes, with Errc::conflict if it was stopped in time.
  virtual void cancel(Key key) = 0;
  virtual std::vector<FinishedJob> take_finished() = 0;
};

}  // namespace gabion::sync
