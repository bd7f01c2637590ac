// Store keeps share links as pages of a hidden bucket:
//
//   link/ID                            the Record
//   disk/BUCKET/CREATOR/CREATED/ID     empty; the index for listing. Each of the three fields is 16 hexadecimal digits
//   cached/BUCKET                      empty. Gateways may cache the disk's links while it keeps its sequence
//
// The index page is written first and erased last, so every link has one. Thread-safe. All that it is given must outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/context.h"
#include "common/result.h"
#include "common/rng.h"
#include "gateway/links/link.pb.h"

namespace gabion::gateway::usage {
class Books;
}

namespace gabion::gateway::links {

inline constexpr std::string_view kLinksBucket = "$links";
inline constexpr std::string_view kLinkPages = "link/";

struct IndexEntry {
  IndexEntry() = default;
  explicit IndexEntry(const Record& link);
  // From the name of its page.
  static std::optional<IndexEntry> parse(std::string_view name);
  bool lists(const Record& link) const { return IndexEntry(link).name == name; }

  std::string name;
  std::string id;
  std::uint64_t bucket = 0;
  WallMicros created = 0;
};

// What the names of index pages begin with: of all links, of a disk's, and of those of one creator on it.
std::string index_prefix();
std::string index_prefix(std::uint64_t bucket);
std::string index_prefix(std::uint64_t bucket, std::string_view creator);

// What the marks of a listing need to know of a link.
struct LinkSummary {
  explicit LinkSummary(const Record& link);
  bool operator==(const LinkSummary&) const = default;

  std::string id, node, creator;
  bool takes_uploads;
  WallMicros ends;  // 0: it is used up
  std::uint64_t last_arrival;
};
using LinkSummaries = std::shared_ptr<const std::vector<LinkSummary>>;

class Store {
 public:
  // May be called more than once, and on another thread while its caller waits.
  using Edit = std::function<void(Record& link)>;

  Store(usage::Books& books, Clock& clock, Rng& rng) : books_(books), clock_(clock), rng_(rng) {}

  task<Result<void>> insert(Context ctx, Record link);
  task<Result<Record>> read(Context ctx, std::string id);  // not_found
  // Atomic across gateways. Concurrent edits of one link at this gateway share a commit. not_found.
  task<Result<void>> update(Context ctx, std::string id, Edit edit);
  task<Result<void>> erase(Context ctx, IndexEntry entry);
  // Gives the link the creators and membership of `passed`, if it still has the creator that `from` lists it under. The page of a
  // former creator stays, so that a leaver's links can be found again: see lists(). It can be repeated.
  task<Result<void>> reassign(Context ctx, IndexEntry from, Record passed);
  // The entries whose names begin with `prefix` and are greater than `after`, in order.
  task<Result<std::vector<IndexEntry>>> list(Context ctx, std::string prefix, std::string after, std::size_t limit);
  // Of all links of a disk. It costs one read while none of them changes.
  task<Result<LinkSummaries>> summaries(Context ctx, std::uint64_t bucket);

 private:
  struct Cached {
    std::uint64_t sequence = 0;
    TimePoint until;
    LinkSummaries links;
  };
  struct Waiter;
  using Waiters = std::vector<std::shared_ptr<Waiter>>;

  task<Result<void>> commit_edits(Context ctx, const std::string& id, const Waiters& batch);
  task<Result<LinkSummaries>> read_summaries(Context ctx, std::uint64_t bucket);
  task<void> invalidate_summaries(Context ctx, std::uint64_t bucket);

  usage::Books& books_;
  Clock& clock_;
  Rng& rng_;
  std::mutex mutex_;
  std::map<std::string, Waiters> queues_;   // of the links that have a commit in progress; guarded by mutex_
  std::map<std::uint64_t, Cached> cached_;  // by disk; guarded by mutex_
};

}  // namespace gabion::gateway::links
