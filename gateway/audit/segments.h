// The files of a log: segments in the folder audit/ of one or more disks. Each is named by the number after that of the record
// which it follows, and by which attempt it is to go on from there. Its own first record has that number, or a higher one if the
// node has started in between. An encrypted copy has the same bytes under AES-CTR, and the salt of its key in its name:
//
//   audit/1797628544123456-0001.jsonl
//   audit/1797628544123456-0001-9f86d081884c7d659a2feaa0c55ad015.enc
//
// A segment ends where the next one begins, whatever else is in its file: a torn tail, or lines of a write that failed and was
// done again elsewhere. So nothing is ever cut off or written over, and what was found at a start can still be looked at.
// A copy may be short or damaged. Readers take each part from a copy in which the chain of hashes holds.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "common/crypto/node_key.h"
#include "common/disk/disk.h"
#include "gateway/audit/record.h"

namespace gabion::gateway::audit {

inline constexpr const char* kFolder = "audit";
inline constexpr std::string_view kPlaintextSuffix = ".jsonl";
// Stands in a page for records that no copy has.
inline constexpr std::string_view kUnreadableLine = R"({"type":"unreadable"})";

struct SegmentCopy {
  Disk* disk = nullptr;
  std::string path;
  std::optional<SecretKey> key;  // nullopt: plaintext
  std::uint64_t bytes = 0;
};

struct Segment {
  std::uint64_t first = 0;  // the number by which it is named
  unsigned attempt = 0;
  std::uint64_t opens = 0;  // the number of its first record; 0: there is none
  WallMicros began = 0;     // the time of that record
  std::uint64_t bytes = 0;  // of the longest copy
  std::vector<SegmentCopy> copies;
};

// A run that lacked a disk may have used a name again, but never a record's number.
inline auto identity_of(const Segment& segment) { return std::tuple(segment.first, segment.attempt, segment.opens); }

// Names a copy that is not written yet. It is encrypted if `key` is set.
SegmentCopy new_copy(Disk& disk, const Segment& segment, const NodeKey& key);
Result<void> write_copy(File& file, const SegmentCopy& copy, std::uint64_t offset, std::string_view text);
// The next part of the text, which is not empty. `offset` is the start of a line, and less than `segment.bytes`.
Result<std::string> read_segment(const Segment& segment, std::uint64_t offset);

// Adds the copies on a disk, and keeps the segments in the order of their records. Files of other names are ignored.
void find_segments(Disk& disk, const NodeKey& key, std::vector<Segment>& segments);

// The file audit/segments, which shows that a segment has disappeared.
struct SegmentList {
  std::uint64_t generation = 0;       // the highest counts
  std::uint64_t removed_through = 0;  // by retention
  std::set<std::uint64_t> firsts;
};
std::string to_text(const SegmentList& list);
std::optional<SegmentList> parse_segment_list(std::string_view text);

// The last record of a log.
struct End {
  std::uint64_t sequence = 0;
  std::string hash;
  std::uint64_t torn_bytes = 0;  // behind it, which do not count
  WallMicros time = 0;
  bool is_stopped = false;  // the run that wrote it ended in order
};
// nullopt: there is no record at all.
Result<std::optional<End>> find_end(const std::vector<Segment>& segments);

// Where a reader is. It stays good when segments are removed: reading goes on with what is left.
struct Cursor {
  std::uint64_t segment = 0;  // by its number
  std::uint64_t offset = 0;
  std::uint64_t sequence = 0;  // the last record that was read
};
std::string to_text(const Cursor& cursor);
std::optional<Cursor> parse_cursor(std::string_view text);  // as to_text() writes it
// The beginning of the segment that has the first records of this time, or later.
Cursor find_time(const std::vector<Segment>& segments, WallMicros time);

// How much is behind the cursor.
std::uint64_t bytes_behind(const std::vector<Segment>& segments, const Cursor& cursor);

struct Page {
  std::string lines;  // whole ones, each with its newline; none: there is nothing more yet
  Cursor next;
};
// About so many bytes from the cursor on, up to the record `through`.
Result<Page> read_page(const std::vector<Segment>& segments, Cursor from, std::uint64_t through, std::size_t most);

}  // namespace gabion::gateway::audit
