// LateWrites brings a file back from the trash, as a conflict copy, if it was written after the check that allowed replacing or
// removing it: in the instant before the rename, or later through a descriptor that a program still had. For the engine's thread.
//
// Each file is recorded before its rename, in a journal in .gabion/replaced, so that the next process continues to watch it. A
// journal is deleted when its files have been unchanged for a minute and nobody has them open for writing.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "client/sync/platform/linux/flusher.h"
#include "client/sync/platform/linux/tree.h"
#include "common/clock.h"

namespace gabion::sync {

struct Displaced {
  std::string path;
  std::string trash_path;
  Stamp stamp;
  // A download passes through the trash on its way into the folder, and stays there if the process is killed.
  std::optional<Stamp> replacement;
};

struct JournalRecord {
  std::uint64_t offset = 0;
  Displaced file;  // its stamps have only the size and the modification time
};

std::string encode_displaced(const Displaced& file);
// Without the records that are settled or damaged.
std::vector<JournalRecord> decode_journal(std::string_view bytes);

class LateWrites {
 public:
  struct Ticket {
    std::string journal;
    JournalRecord record;
  };

  LateWrites(std::string device, const Clock& clock, Flusher& flusher)
      : device_(std::move(device)), clock_(clock), flusher_(flusher) {}

  // Call these before and after the rename, whether it succeeds or not.
  Result<Ticket> announce(const FolderTree& tree, const Displaced& file);
  void review(const FolderTree& tree, const Ticket& ticket);

  // Takes over the journals that are in the folder, and checks them.
  void recover(const FolderTree& tree);
  void check_due(const FolderTree& tree);
  std::optional<TimePoint> next_due() const;

 private:
  struct Journal {
    TimePoint last_record;
    TimePoint due;
    std::unordered_set<std::size_t> watched = {};  // hashes of the trash paths of its open records
  };
  enum class Finding { unchanged, undecided, settled };

  Finding examine(const FolderTree& tree, const Displaced& file, bool is_final);
  bool bring_back(const FolderTree& tree, const Displaced& file, bool is_folder);
  // Returns whether the journal is still needed.
  bool check(const FolderTree& tree, const std::string& name, bool is_final);

  const std::string device_;
  const Clock& clock_;
  Flusher& flusher_;
  std::map<std::string, Journal> journals_;
  std::string current_;  // the journal that takes records, until its first check
  TimePoint current_since_;
  std::uint64_t current_size_ = 0;
};

}  // namespace gabion::sync
