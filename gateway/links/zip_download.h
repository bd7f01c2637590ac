// ZipDownload streams a folder as a zip archive. It first lists the whole folder, so that a folder that is too large is refused
// before the first byte. A file that is deleted or moved out of the folder afterwards is left out; one that changes is sent as it
// is then. It belongs to one task, and all that it is given must outlive it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "gateway/links/sender.h"
#include "gateway/links/zip_writer.h"
#include "gateway/objects/envelope.h"

namespace gabion::gateway::links {

inline constexpr std::size_t kZipEntriesMax = 100'000;
inline constexpr std::size_t kZipNameBytesMax = 16 * MiB;  // of all paths together

inline constexpr s3::ErrorCode kZipTooLarge{
    "FolderTooLarge", 409, "A zip can have at most 100,000 files and folders, with 16 MiB of paths. Download the subfolders."};

// The memory for the listings of a gateway's zip downloads. Thread-safe.
class ZipBudget {
 public:
  static constexpr std::size_t kBytes = 256 * MiB;
  static constexpr std::size_t kUncountedBytes = 256 * KiB;  // of each download, so that small ones always work

  bool take(std::size_t bytes);
  void give_back(std::size_t bytes) { used_ -= bytes; }

 private:
  std::atomic<std::size_t> used_{0};
};

class ZipDownload {
 public:
  // What happens to a file or folder that the caller may not read.
  enum class Unreadable : std::uint8_t { fail, leave_out };

  ZipDownload(const objects::Layer& layer, ZipBudget& budget, objects::HttpCall& call, Unreadable unreadable)
      : layer_(layer), budget_(budget), call_(call), unreadable_(unreadable) {}
  ZipDownload(const ZipDownload&) = delete;
  ZipDownload& operator=(const ZipDownload&) = delete;
  ~ZipDownload() { budget_.give_back(taken_); }

  // Limits the archive to some children of the folder, whose names are separated by slashes. If one is missing or unreadable,
  // prepare() fails.
  void select(std::string_view names);
  // Sends nothing. `top` is the id of a folder that `folder` must not leave; empty for the root. kZipTooLarge; SlowDown if the
  // budget is used up; kMovedMeanwhile.
  task<objects::Outcome<>> prepare(objects::Entry folder, std::string top);
  // `renew_rights` gives the call the caller's present rights, or fails. After a failure the response stays incomplete, without
  // the archive's directory.
  task<objects::Outcome<>> send(Sender::Recheck renew_rights);

 private:
  struct Item {
    std::string node, parent, path;
    std::uint64_t revision = 0;
    ZipEntry entry;
  };

  objects::Outcome<> add(const objects::Entry& entry, std::string name);
  task<objects::Outcome<>> add_children(const Item& folder);
  task<objects::Outcome<std::optional<objects::OpenObject>>> open(Item& file);
  task<objects::Outcome<>> send_file(Sender& sender, Item& file);
  task<objects::Outcome<>> flush(Sender& sender);
  task<objects::Outcome<>> recheck(const Sender::Recheck& renew_rights);

  const objects::Layer& layer_;
  ZipBudget& budget_;
  objects::HttpCall& call_;
  const Unreadable unreadable_;
  std::string top_;
  std::set<std::string> selected_;  // empty: all
  std::deque<Item> items_;          // the folder itself is the first; each folder precedes its children
  std::size_t name_bytes_ = 0, memory_ = 0, taken_ = 0;
  ZipWriter writer_;
  std::string pending_;    // the next bytes of the archive
  std::string last_path_;  // of the file that was opened last, or empty
  metadata::Version last_version_;
};

}  // namespace gabion::gateway::links
