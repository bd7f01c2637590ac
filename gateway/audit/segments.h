// The files of a log: segments in the folder audit/ of one or more disks. Each is named by the number after that of the record
// which it follows, and by which attempt it is to go on from there. Its own first record has that number, or a higher one if the
// node has started in between:
//
//   audit/1797628544123456-0001.jsonl
//
// A segment ends where the next one begins, whatever else is in its file: a torn tail, or lines of a write that failed and was
// done again elsewhere. So nothing is ever cut off or written over, and what was found at a start can still be looked at.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/disk/disk.h"
#include "gateway/audit/record.h"

namespace gabion::gateway::audit {

inline constexpr const char* kFolder = "audit";

struct Segment {
  Disk* disk = nullptr;
  std::string path;
  std::uint64_t first = 0;  // the number by which it is named
  unsigned attempt = 0;
  std::uint64_t opens = 0;  // the number of its first record; 0: there is none
  WallMicros began = 0;     // the time of that record
  std::uint64_t bytes = 0;
};

std::string segment_path(std::uint64_t first, unsigned attempt);

// In the order of their records. Files of other names are not looked at, disks that cannot be read are left out.
std::vector<Segment> find_segments(const std::vector<Disk*>& disks);

// The last record of a log.
struct End {
  std::uint64_t sequence = 0;
  std::string hash;
  std::uint64_t torn_bytes = 0;  // behind it, which do not count
};
// nullopt: there is no record at all.
Result<std::optional<End>> find_end(const std::vector<Segment>& segments);

// Where a reader is. It stays good when segments are removed: reading goes on with what is left.
struct Cursor {
  std::uint64_t segment = 0;   // by its number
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
// About so many bytes from the cursor on, up to the record `through`. What is no record is given as it is: it is for the verifier
// to say so.
Result<Page> read_page(const std::vector<Segment>& segments, Cursor from, std::uint64_t through, std::size_t most);

}  // namespace gabion::gateway::audit
