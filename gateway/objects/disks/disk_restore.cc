#include "gateway/objects/disk_restore.h"

#include <algorithm>

#include "gateway/objects/trees.h"

namespace gabion::gateway::objects {
namespace {

bool span_covers(const UndoneSpan& span, std::string_view key, WallMicros time) {
  return span.from_us() < time && time < span.to_us() && (span.exact() ? key == span.prefix() : key.starts_with(span.prefix()));
}

}  // namespace

std::shared_ptr<const DiskRestore> decode_disk_restore(std::string_view text) {
  auto out = std::make_shared<DiskRestore>();
  if (!out->ParseFromArray(text.data(), static_cast<int>(text.size()))) out->Clear();
  return out;
}

Outcome<> check_open(const BucketAccess& disk) {
  if (disk.restore && disk.restore->closed_by() != 0) return Failure(kRestoreInProgress);
  return {};
}

Outcome<> check_open_for(const BucketAccess& disk, const metadata::Command& command) {
  return command.has_set_document() || command.has_abort_upload() ? Outcome<>() : check_open(disk);
}

std::string cursor_key(const OpaqueIds& ids, std::uint64_t disk, const DiskRestore& restore) {
  return revision_text(ids, disk) + (restore.started_us() == 0 ? "" : std::to_string(restore.started_us()));
}

std::vector<std::string> restore_ids(const BucketAccess& disk) {
  if (!disk.restore || disk.restore->started_us() == 0) return {};
  std::vector<std::string> ids(1, std::to_string(disk.restore->started_us()));
  for (const FormerDisk& former : disk.restore->former()) {
    if (former.started_us() != 0) ids.push_back(std::to_string(former.started_us()));
  }
  return ids;
}

bool puts_back(const metadata::JournalEntry& change) {
  if (change.origin().undoes() || change.origin().cause() == metadata::CAUSE_RESTORE) return true;
  return change.kind() == metadata::JOURNAL_DELETE && change.has_before() && !change.node().deleted() &&
         !change.node().is_folder() && change.node().content() != change.before().content();
}

void add_rewind(DiskRestore& restore, const UndoneSpan& span) {
  constexpr int kRewindsMax = 20;  // so that the document fits with the longest paths
  auto& spans = *restore.mutable_rewound();
  *spans.Add() = span;
  if (spans.size() <= kRewindsMax) return;
  spans[1].set_from_us(std::min(spans[0].from_us(), spans[1].from_us()));
  spans[1].set_to_us(std::max(spans[0].to_us(), spans[1].to_us()));
  spans[1].clear_prefix();
  spans.erase(spans.begin());
}

bool is_undone(const DiskRestore& restore, std::string_view key, WallMicros time) {
  return std::ranges::any_of(restore.undone(), [&](const UndoneSpan& span) { return span_covers(span, key, time); });
}

bool may_be_undone(const DiskRestore& restore, std::string_view key, WallMicros listed) {
  constexpr WallMicros kSecondUs = 1'000'000;
  return is_undone(restore, key, listed) || is_undone(restore, key, listed - listed % kSecondUs + kSecondUs);
}

bool is_undone_replica(const DiskRestore& restore, std::string_view origin, std::string_view key, const Stamp& stamp) {
  const bool is_own = stamp.origin == origin || std::ranges::count(restore.former_origins(), stamp.origin) != 0;
  return std::ranges::any_of(restore.undone(), [&](const UndoneSpan& span) {
    return span_covers(span, key, stamp.time) && (is_own || stamp.time <= span.saved_until_us());
  });
}

}  // namespace gabion::gateway::objects
