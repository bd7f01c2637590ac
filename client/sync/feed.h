// Feed is the state of a disk on the server: its listing and its change feed. Calls block and belong to the engine's thread.
//
// Errc::denied is a revoked key or a lost membership, Errc::not_found a disk that is gone, and Errc::unavailable a server that
// cannot be reached or has suspended the account. Every message is a sentence for the user.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/sync/node.h"
#include "common/bytes.h"
#include "common/result.h"

namespace gabion::sync {

// The reason of an error while the operator has suspended the account.
inline constexpr std::string_view kSuspendedAccount = "AccountProblem";
// The reason of an error if the server's certificate fails verification.
inline constexpr std::string_view kUntrustedCertificate = "UntrustedCertificate";

struct ListingPage {
  std::vector<RemoteNode> nodes;           // in any order; without the root
  std::string next;                        // empty on the last page
  std::string cursor;                      // that of the first page is where the feed continues
  std::vector<std::string> restores = {};  // ids of those that created the disk and its predecessors, the newest first
};

// What a restore of the disk from a backup means for a cursor from before it.
struct RestorePoint {
  enum class Later { none, lost, left_out };
  Later later = Later::none;               // the changes after the restored time that the cursor has seen
  bool is_complete = false;                // a node that the restored state lacks did not exist at that time
  std::string cursor;                      // of the restored state; empty: unknown
  std::vector<std::string> prefixes = {};  // of the paths whose changes were left out, if the others were lost
};

struct FeedPage {
  // list_again: the cursor is valid, but a listing must tell what has changed since.
  enum class Refusal { none, expired, foreign, list_again };
  Refusal refusal = Refusal::none;
  std::vector<RemoteNode> changes;
  std::string cursor;
  bool more = false;
  std::optional<RestorePoint> restore = {};          // of a foreign cursor
  std::vector<std::string> changed_by_restore = {};  // ids of nodes
  bool hides_restore = false;                        // expired or list_again: some of the changes put nodes back
};

inline constexpr std::uint64_t kVersionBytesMax = 4 * MiB;

class Feed {
 public:
  virtual ~Feed() = default;
  // `page` is empty for the first.
  virtual Result<ListingPage> list(const std::string& page) = 0;
  // Includes every change that was acknowledged before the call, unless `more` is set. Does not wait for changes.
  virtual Result<FeedPage> changes(const std::string& cursor) = 0;
  // The same with the state before each change. Only for the cursor of a RestorePoint, and those that follow it.
  virtual Result<FeedPage> states_before(const std::string& /*cursor*/) { return FeedPage{FeedPage::Refusal::expired, {}, {}}; }
  // Absent unless a restore or rewind concerns the cursor.
  virtual Result<std::optional<RestorePoint>> restore_point(const std::string& /*cursor*/) {
    return std::optional<RestorePoint>();
  }
  // The newest versions at a path of the disk. None if they cannot be known.
  virtual Result<std::vector<RemoteNode>> history(const std::string& /*path*/) { return std::vector<RemoteNode>(); }
  // Whether changes(cursor) would return a change or fail. Does not block: it keeps a long poll running from this cursor.
  virtual bool has_news(const std::string& cursor) = 0;
  // A version of a file of at most kVersionBytesMax, by its path in the disk. Errc::unavailable only if another attempt may
  // succeed.
  virtual Result<std::string> read_version(const std::string& path, const std::string& revision) = 0;
  // The mass deletions that the user has approved on any computer: see engine/guard/approvals.h.
  virtual Result<std::vector<std::string>> approvals() = 0;
  virtual Result<> send_approval(const std::string& approval) = 0;
  // Keeps a folder from ending when S3 empties it. Fails only if the server cannot be reached.
  virtual Result<> keep_folder(const std::string& id) = 0;
  // Whether the server has last said that the user may change nothing. Does not block.
  virtual bool is_read_only() const = 0;
  // Likewise, that the account may delete and move but not store. Unlike a reader's changes, its uploads wait.
  virtual bool is_account_read_only() const { return false; }
  // An id for a new node.
  virtual std::string new_id() = 0;
};

}  // namespace gabion::sync
