#include "gateway/audit/segments.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "common/crypto/keystream.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/audit/chain.h"

namespace gabion::gateway::audit {
namespace {

constexpr std::string_view kEncryptedSuffix = ".enc";
constexpr std::string_view kKeyPurpose = "audit segment";
constexpr std::size_t kReadBytes = 256 * KiB;
static_assert(kReadBytes > 2 * kLineMax, "a read holds at least two whole lines");

// A segment with this one copy.
std::optional<Segment> parse_name(Disk& disk, std::string_view name, const NodeKey& key) {
  const auto parts = split(name.substr(0, name.rfind('.')), '-');
  const bool is_encrypted = name.ends_with(kEncryptedSuffix) && parts.size() == 3 && key.is_set();
  if (!is_encrypted && !(name.ends_with(kPlaintextSuffix) && parts.size() == 2)) return std::nullopt;
  const auto first = parse_u64(parts[0]), attempt = parse_u64(parts[1]);
  if (!first || *first == 0 || !attempt || *attempt > UINT32_MAX) return std::nullopt;
  SegmentCopy copy{&disk, fmt::format("{}/{}", kFolder, name), std::nullopt, 0};
  if (is_encrypted) {
    const auto salt = hex_decode(parts[2]);
    if (!salt || salt->size() != NodeKey::kSaltBytes) return std::nullopt;
    copy.key = key.derive(*salt, kKeyPurpose);
  }
  return Segment{.first = *first, .attempt = static_cast<unsigned>(*attempt), .copies = {std::move(copy)}};
}

Result<std::string> read_copy(File& file, const SegmentCopy& copy, std::uint64_t offset, std::size_t most) {
  std::string out(std::min<std::uint64_t>(most, copy.bytes - offset), '\0');
  const auto bytes = std::as_writable_bytes(std::span(out));
  TRY(const std::size_t got, file.read(offset, bytes, ReadMode::wait));
  if (copy.key) Keystream(*copy.key, offset).apply(bytes.first(got), bytes.data());
  out.resize(got);
  return out;
}

// nullopt also if the line is not whole.
std::optional<Record> first_record(std::string_view text) {
  const auto end = text.find('\n');
  return end == std::string_view::npos ? std::nullopt : parse_record(text.substr(0, end));
}

// Of the first line, with its newline.
std::size_t line_bytes(std::string_view text) { return std::min(text.find('\n'), text.size() - 1) + 1; }

Result<void> read_beginning(Segment& segment) {
  SegmentCopy& copy = segment.copies.front();
  TRY(const auto file, copy.disk->open(copy.path, OpenMode::read));
  TRY(copy.bytes, file->size());
  segment.bytes = copy.bytes;
  const auto text = read_copy(*file, copy, 0, kLineMax + 1);
  if (const auto record = text ? first_record(*text) : std::nullopt) {
    segment.opens = record->place.sequence;
    segment.began = record->place.time;
  }
  return {};
}

// The leading lines whose hash is in the line that follows them. Nothing follows the segment's last line.
std::size_t verified_bytes(std::string_view text, bool is_end) {
  std::size_t verified = 0;
  for (std::string_view rest = text; first_record(rest);) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(line.size() + 1);
    const auto next = first_record(rest);
    if (next ? next->place.previous != hash_of(line) : !(is_end && rest.empty())) break;
    verified += line.size() + 1;
  }
  return verified;
}

// One record, or everything up to the next one.
std::size_t unverified_bytes(std::string_view text) {
  std::size_t bytes = line_bytes(text);
  if (first_record(text)) return bytes;
  while (bytes < text.size() && !first_record(text.substr(bytes))) bytes += line_bytes(text.substr(bytes));
  return bytes;
}

// The number of the last record that may be in the segment.
std::uint64_t last_of(const std::vector<Segment>& segments, std::size_t i) {
  return i + 1 < segments.size() ? segments[i + 1].first - 1 : UINT64_MAX;
}

// Follows the chain from the segment's beginning for as long as it holds.
Result<std::optional<End>> end_in(const Segment& segment, std::uint64_t last) {
  if (segment.copies.empty()) return Error(Errc::unavailable, "a segment cannot be opened");
  std::optional<End> end;
  for (std::uint64_t offset = 0; offset < segment.bytes;) {
    TRY(const std::string text, read_segment(segment, offset));
    for (std::string_view rest = text; !rest.empty(); rest.remove_prefix(line_bytes(rest))) {
      const auto record = first_record(rest);
      if (!record || record->place.sequence > last) return end;
      const Place& place = record->place;
      if (end ? place.sequence != end->sequence + 1 || place.previous != end->hash : place.sequence < segment.first) return end;
      const bool is_stopped = record->type == kStop || (record->type == kCheckpoint && end && end->is_stopped);
      offset += line_bytes(rest);
      end = End{place.sequence, hash_of(rest.substr(0, rest.find('\n'))), segment.bytes - offset, place.time, is_stopped};
    }
  }
  return end;
}

void add_unreadable(Page& page) {
  const std::string line = std::string(kUnreadableLine) + '\n';
  if (!page.lines.ends_with(line)) page.lines += line;
}

// Adds lines of `text` to the page. False: the page is full, or the segment's last record was among them.
bool take_lines(std::string_view text, std::uint64_t last, std::size_t most, Page& page) {
  while (page.lines.size() < most && page.next.sequence < last) {
    if (text.empty()) return true;
    const std::string_view line = text.substr(0, line_bytes(text));
    const auto record = first_record(line);
    if (record && record->place.sequence > last) break;
    if (record && is_valid_utf8(line)) {
      page.next.sequence = std::max(page.next.sequence, record->place.sequence);
      page.lines += line;
    } else {
      add_unreadable(page);
    }
    page.next.offset += line.size();
    text.remove_prefix(line.size());
  }
  return false;
}

}  // namespace

SegmentCopy new_copy(Disk& disk, const Segment& segment, const NodeKey& key) {
  const std::string stem = fmt::format("{}/{:016}-{:04}", kFolder, segment.first, segment.attempt);
  if (!key.is_set()) return {&disk, stem + std::string(kPlaintextSuffix), std::nullopt, 0};
  const std::string salt = key.new_salt();
  return {&disk, fmt::format("{}-{}{}", stem, hex_encode(as_bytes(salt)), kEncryptedSuffix), key.derive(salt, kKeyPurpose), 0};
}

Result<void> write_copy(File& file, const SegmentCopy& copy, std::uint64_t offset, std::string_view text) {
  if (!copy.key) return file.write(offset, as_bytes(text));
  std::vector<std::byte> encrypted(text.size());
  Keystream(*copy.key, offset).apply(as_bytes(text), encrypted.data());
  return file.write(offset, ByteView(encrypted));
}

Result<std::string> read_segment(const Segment& segment, std::uint64_t offset) {
  Result<std::string> unverified = Error(Errc::corrupt, "a segment of the audit log was cut short");
  for (const SegmentCopy& copy : segment.copies) {
    if (copy.bytes <= offset) continue;
    const auto file = copy.disk->open(copy.path, OpenMode::read);
    auto text = file ? read_copy(**file, copy, offset, kReadBytes) : file.error();
    if (!text && !unverified) unverified = text;
    if (!text || text->empty()) continue;
    const std::size_t verified = verified_bytes(*text, offset + text->size() == segment.bytes);
    text->resize(verified != 0 ? verified : unverified_bytes(*text));
    if (verified != 0) return text;
    if (!unverified || first_record(*text)) unverified = std::move(text);
  }
  return unverified;
}

void find_segments(Disk& disk, const NodeKey& key, std::vector<Segment>& segments) {
  const auto names = disk.list(kFolder);
  if (!names) return;
  for (const std::string& name : *names) {
    auto found = parse_name(disk, name, key);
    if (!found) continue;
    if (!read_beginning(*found)) found->copies.clear();
    const auto known = std::ranges::lower_bound(segments, identity_of(*found), {}, identity_of);
    if (known == segments.end() || identity_of(*known) != identity_of(*found)) {
      segments.insert(known, *std::move(found));
      continue;
    }
    known->bytes = std::max(known->bytes, found->bytes);
    known->copies.insert(known->copies.end(), found->copies.begin(), found->copies.end());
  }
}

std::string to_text(const SegmentList& list) {
  return fmt::format("{}\n{}\n{}", list.generation, list.removed_through, fmt::join(list.firsts, "\n"));
}

std::optional<SegmentList> parse_segment_list(std::string_view text) {
  std::vector<std::uint64_t> numbers;
  for (const std::string_view line : split(text, '\n')) {
    const auto number = parse_u64(line);
    if (!number) return std::nullopt;
    numbers.push_back(*number);
  }
  if (numbers.size() < 3) return std::nullopt;
  return SegmentList{numbers[0], numbers[1], {numbers.begin() + 2, numbers.end()}};
}

Result<std::optional<End>> find_end(const std::vector<Segment>& segments) {
  std::uint64_t torn_bytes = 0;
  for (std::size_t i = segments.size(); i-- > 0;) {
    // One without a record, as its disk failed or the power went, leaves the one before it as the last.
    TRY(auto end, end_in(segments[i], last_of(segments, i)));
    if (end) {
      end->torn_bytes += torn_bytes;
      return end;
    }
    torn_bytes += segments[i].bytes;
  }
  return std::optional<End>();
}

std::string to_text(const Cursor& cursor) { return fmt::format("{}.{}.{}", cursor.segment, cursor.offset, cursor.sequence); }

std::optional<Cursor> parse_cursor(std::string_view text) {
  const auto parts = split(text, '.');
  if (parts.size() != 3) return std::nullopt;
  const auto segment = parse_u64(parts[0]), offset = parse_u64(parts[1]), sequence = parse_u64(parts[2]);
  if (!segment || !offset || !sequence) return std::nullopt;
  return Cursor{*segment, *offset, *sequence};
}

Cursor find_time(const std::vector<Segment>& segments, WallMicros time) {
  Cursor found;
  for (const Segment& segment : segments) {
    if (segment.began != 0 && segment.began <= time) found.segment = segment.first;
  }
  return found;
}

std::uint64_t bytes_behind(const std::vector<Segment>& segments, const Cursor& cursor) {
  std::uint64_t bytes = 0;
  for (const Segment& segment : segments) {
    if (segment.first > cursor.segment)
      bytes += segment.bytes;
    else if (segment.first == cursor.segment)
      bytes += segment.bytes - std::min(segment.bytes, cursor.offset);
  }
  return bytes;
}

Result<Page> read_page(const std::vector<Segment>& segments, Cursor from, std::uint64_t through, std::size_t most) {
  Page page;
  page.next = from;
  for (std::size_t i = 0; i < segments.size() && page.lines.size() < most; ++i) {
    const Segment& segment = segments[i];
    const std::uint64_t last = std::min(through, last_of(segments, i));
    if (segment.first < page.next.segment || last < segment.first || last <= page.next.sequence) continue;
    if (segment.copies.empty()) {
      const auto has_copy = [](const Segment& each) { return !each.copies.empty(); };
      if (std::ranges::none_of(std::span(segments).subspan(i), has_copy)) break;  // its disk may return
      add_unreadable(page);
      page.next = {segments[i + 1].first, 0, page.next.sequence};
      continue;
    }
    if (segment.first != page.next.segment) page.next = {segment.first, 0, page.next.sequence};
    while (page.next.offset < segment.bytes) {
      TRY(const std::string text, read_segment(segment, page.next.offset));
      if (!take_lines(text, last, most, page)) break;
    }
  }
  return page;
}

}  // namespace gabion::gateway::audit
