// The change feed of a disk. A cursor is the encrypted sequence of a journal entry, its time, and a tag that binds both to the
// cluster and the bucket. It reveals nothing of other tenants' activity, and a restored server or a recreated disk refuses it.
#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/change_watcher.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/inner_call.h"
#include "gateway/objects/page_memory.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/renewal.h"
#include "metadata/rollback.h"

namespace gabion::gateway::objects {
namespace {

constexpr s3::ErrorCode kRehearsalDisk{"Rehearsal", 410,
                                       "This server is the rehearsal of a recovery, and the folder belongs to another server. "
                                       "Use that server, or try the rehearsal with a new, empty folder."};

const DiskRestore& restore_of(const Call& call) {
  return call.bucket.restore ? *call.bucket.restore : DiskRestore::default_instance();
}

std::string own_cursor_key(const Call& call) { return cursor_key(call.version_ids, call.bucket.record.id(), restore_of(call)); }

std::string with_cursor_tag(const std::string& key, const std::string& cluster, const std::string& text) {
  constexpr std::size_t kTagBytes = 12;
  return text + "." + hex_encode(as_bytes(hmac_sha256(key, cluster + text).substr(0, kTagBytes)));
}

// `page` has the id of the cluster.
std::string cursor_text(const Call& call, const metadata::TreePage& page, const metadata::TreePosition& position) {
  const std::string text = revision_text(call.version_ids, position.number()) + "." + hex_encode(as_bytes(position.text()));
  return with_cursor_tag(own_cursor_key(call), page.cluster(), text);
}

constexpr std::size_t kCursorNonceBytes = 12;

// Its own inverse.
std::string mask_cursor(const std::string& key, std::string bytes) {
  std::string stream = bytes.substr(0, kCursorNonceBytes);
  while (stream.size() < bytes.size()) stream += hmac_sha256(key, stream);
  for (std::size_t i = kCursorNonceBytes; i < bytes.size(); ++i) bytes[i] = static_cast<char>(bytes[i] ^ stream[i]);
  return bytes;
}

// A share's cursor moves with changes in the rest of the disk. So that they do not show, it looks different each time.
std::string shown_cursor(const Backend& backend, const Call& call, const metadata::TreePage& page) {
  std::string cursor = cursor_text(call, page, page.next());
  if (!call.bucket.share) return cursor;
  cursor.insert(0, kCursorNonceBytes, '\0');
  backend.rng.fill(std::as_writable_bytes(std::span(cursor).first(kCursorNonceBytes)));
  return hex_encode(as_bytes(mask_cursor(own_cursor_key(call), std::move(cursor))));
}

constexpr std::size_t kShownBytesMax = 512;

bool is_masked(const std::string& shown) {
  return shown.size() > 2 * kCursorNonceBytes && shown.size() <= kShownBytesMax && hex_decode(shown).has_value();
}

// A restore point applies to the cursors of a disk and of all its shares, whichever of them the caller asks.
std::string unmasked_cursor(const std::string& key, const std::string& shown) {
  return is_masked(shown) ? mask_cursor(key, *hex_decode(shown)).erase(0, kCursorNonceBytes) : shown;
}

// Empty unless it has the form that the caller is given.
std::string plain_cursor(const Call& call, const std::string& shown) {
  return is_masked(shown) == static_cast<bool>(call.bucket.share) ? unmasked_cursor(own_cursor_key(call), shown) : std::string();
}

std::optional<WallMicros> time_of_cursor(std::string_view cursor) {
  const std::vector<std::string_view> fields = split(cursor, '.');
  const auto time = fields.size() == 3 ? hex_decode(fields[1]) : std::nullopt;
  if (!time || time->size() != sizeof(WallMicros)) return std::nullopt;
  return load_be64(time->data());
}

std::optional<metadata::TreePosition> parse_cursor(const Call& call, std::string_view cursor) {
  const auto sequence = parse_revision(call.version_ids, cursor.substr(0, cursor.find('.')));
  const auto time = time_of_cursor(cursor);
  if (!sequence || !time) return std::nullopt;
  metadata::TreePosition position;
  position.set_number(*sequence);
  append_be64(*position.mutable_text(), *time);
  return position;
}

// Whether the cursor has seen changes after the restored time; absent if it is not one of that disk.
std::optional<bool> is_past_point(const Call& call, const FormerDisk& former, const std::string& shown) {
  const std::string cursor = unmasked_cursor(former.cursor_key(), shown);
  const auto time = time_of_cursor(cursor);
  // A share's tag covers a folder number, which a restore changes. Its mask identifies the disk.
  const std::string tagged = with_cursor_tag(former.cursor_key(), former.cluster(), cursor.substr(0, cursor.rfind('.')));
  if (!time || (!is_masked(shown) && !equal_in_constant_time(cursor, tagged))) return std::nullopt;
  const auto position = parse_cursor(call, cursor);
  if (position && position->number() <= former.last_sequence()) return false;
  // An erasure leaves no row, so its time must tell, unless the clock has gone back.
  return *time > former.point_us() || (position && *time < former.last_row_us());
}

// Absent if the caller's share has nothing under it.
std::optional<std::string> visible_prefix(const Call& call, const std::string& prefix) {
  const auto& share = call.bucket.share;
  if (!share) return prefix;
  if ((share->is_file ? share->root + share->title : share->root).starts_with(prefix)) return std::string();
  if (share->is_file || !prefix.starts_with(share->root)) return std::nullopt;
  return prefix.substr(share->root.size());
}

// The same for one file. No path has two slashes in a row, so they mark its end.
std::optional<std::string> visible_file(const Call& call, const std::string& key) {
  const auto& share = call.bucket.share;
  if (!share) return key + "//";
  if (share->is_file) return key == share->root + share->title ? std::optional(std::string()) : std::nullopt;
  return key.starts_with(share->root) ? std::optional(key.substr(share->root.size()) + "//") : std::nullopt;
}

WallMicros seen_until(const std::string& key, const std::string& shown) {
  return time_of_cursor(unmasked_cursor(key, shown)).value_or(0);
}

// The changes up to `seen` are left out where a later restore in place or rewind has gone back to a state without them. If they
// were lost, that may be any state.
void apply_undone_spans(const Call& call, WallMicros seen, bool were_lost, RestorePoint& point) {
  // A share that has moved since the recovery may have been under any prefix.
  const bool is_in_doubt = were_lost && call.bucket.share && restore_of(call).has_opened_sequence() &&
                           call.bucket.share->placement > restore_of(call).opened_sequence();
  for (const auto* spans : {&restore_of(call).undone(), &restore_of(call).rewound()}) {
    for (const UndoneSpan& span : *spans) {
      const auto prefix = span.exact() ? visible_file(call, span.prefix()) : visible_prefix(call, span.prefix());
      if ((!prefix && !is_in_doubt) || (!were_lost && seen <= span.from_us()) || seen >= span.to_us()) continue;
      point.later = RestorePoint::Later::left_out;
      point.time = span.from_us();
      point.prefixes.push_back(prefix.value_or(""));
    }
  }
  if (std::ranges::count(point.prefixes, std::string()) != 0) point.prefixes.clear();
}

// `opened` is the cursor of the state that the last restore left.
std::optional<RestorePoint> find_restore_point(const Call& call, const std::string& shown, std::string opened) {
  using enum RestorePoint::Later;
  const DiskRestore& restore = restore_of(call);
  RestorePoint point;
  point.complete = true;
  point.cursor = std::move(opened);
  bool leaves_out = false;  // lost changes may have been sent again, and then left out by a later restore
  for (const FormerDisk& former : restore.former()) {
    leaves_out = leaves_out || former.leaves_out();
    point.time = former.point_us();
    point.complete = point.complete && former.complete();
    if (const auto is_past = is_past_point(call, former, shown)) {
      if (*is_past) point.later = leaves_out ? left_out : lost;
      // The old server may have kept running, or have had a clock that was ahead.
      const WallMicros seen = std::min<WallMicros>(seen_until(former.cursor_key(), shown), restore.started_us());
      if (point.later == lost) apply_undone_spans(call, seen, true, point);
      return point;
    }
    point.cursor.clear();
  }
  point.complete = false;
  point.cursor.clear();
  // It may be from another restore of the same backup, which an operator has given up for this one.
  const auto time = time_of_cursor(unmasked_cursor(own_cursor_key(call), shown));
  const bool is_earlier = is_masked(shown) ? !time : time && *time < restore.started_us();
  if (is_earlier && !restore.former().empty()) {
    point.time = restore.former(0).point_us();
    point.later = restore.former(0).leaves_out() ? left_out : lost;
  }
  // Also after a snapshot. A disk and its shares refuse each other's cursors anyway, and an older one is of another disk.
  const bool may_be_own = !plain_cursor(call, shown).empty() && time.value_or(0) > call.bucket.record.created_us();
  if (point.later != left_out) apply_undone_spans(call, time.value_or(0), point.later == lost || may_be_own, point);
  if (point.later == none) return std::nullopt;
  return point;
}

// The code tells a client what to do: take the disk's state after kListAgain, upload what differs after kForeignCursor, and
// otherwise wait.
Failure explain_refusal(const Call& call, const std::string& cursor, const Failure& refused) {
  if (refused.code == &kForeignCursor && restore_of(call).rehearsal()) return kRehearsalDisk;
  const auto point = refused.code == &kForeignCursor ? find_restore_point(call, cursor, {}) : std::nullopt;
  if (!point) return refused;
  const std::string restored = fmt::format("The disk was restored as of {}", iso_date(point->time));
  if (point->later == RestorePoint::Later::left_out) {
    return {kChangesLeftOut, restored +
                                 ", and this computer has later changes that must not come back. Use gabion-sync 0.6.0 or "
                                 "later, which sets them aside, or sync the disk into a new, empty folder."};
  }
  if (point->later == RestorePoint::Later::lost || !point->complete) return refused;
  return {kListAgain, restored + ". List it again; gabion-sync 0.6.0 or later does that by itself."};
}

// maintenance/keys/destroyer.cc empties a disk as this author before it deletes it. A client must not copy those changes.
bool shows_destruction(const metadata::TreePage& page) {
  return std::ranges::any_of(page.changes(), [](const auto& entry) { return entry.origin().author() == "(destruction)"; });
}

// For a cursor whose position the journal lacks. Its tag, which no client can make, proves that this cluster once had it. The
// numbers that are then skipped are part of every later tag, so a cursor proves it only once.
task<Result<void>> check_for_rollback(const Backend& backend, const Call& call, std::string cursor,
                                      metadata::TreePosition position) {
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_MOMENT);
  const WallMicros seen = load_be64(position.text().data());
  request.set_time_us(seen);
  const auto page = co_await backend.metadata.tree(call.context, std::move(request));
  if (!page) co_return page.error().code == Errc::not_found ? Result<void>() : page.error();
  if (!equal_in_constant_time(cursor, cursor_text(call, *page, position))) co_return Result<void>();
  co_return co_await metadata::note_rollback(backend.metadata, call.context, backend.clock, "a sync client",
                                             load_be64(page->next().text().data()), seen);
}

task<Outcome<ChangePage>> read_changes(const Backend& backend, const Call& call, const std::string& shown, std::size_t limit) {
  const std::string cursor = plain_cursor(call, shown);
  const auto after = parse_cursor(call, cursor);
  if (!after) co_return Failure(kForeignCursor);
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_CHANGES);
  *request.mutable_after() = *after;
  request.set_limit(static_cast<std::uint32_t>(std::min(limit, kEntriesPerPageMax)));
  const auto read = [&]() -> task<Outcome<metadata::TreePage>> {
    auto found = co_await backend.metadata.tree(call.context, request);
    if (found || found.error().code != Errc::conflict) co_return answered(call, std::move(found));
    // The cursor is from a history that the cluster does not have.
    const auto checked = co_await check_for_rollback(backend, call, cursor, *after);
    co_return checked ? Failure(kForeignCursor) : failure(call, checked.error());
  };
  CO_TRY(auto page, co_await read_counted(call, request.limit(), read));
  if (!equal_in_constant_time(cursor, cursor_text(call, page, *after))) co_return Failure(kForeignCursor);
  if (after->number() < page.trimmed()) co_return Failure(kCursorExpired);
  if (shows_destruction(page)) co_return Failure(kNoSuchDisk);
  if (page.list_again()) {
    // The client would take all that the listing lacks for deleted.
    metadata::TreeRequest newest = tree_request(call.bucket, metadata::TREE_ACTIVITY);
    newest.clear_within();
    newest.set_limit(1);
    CO_TRY(const auto latest, answered(call, co_await backend.metadata.tree(call.context, std::move(newest))));
    co_return Failure(shows_destruction(latest) ? kNoSuchDisk : kListAgain);
  }
  ChangePage out;
  out.cursor = shown_cursor(backend, call, page);
  out.more = page.next().number() < page.head();
  out.changes.reserve(static_cast<std::size_t>(page.changes_size()));
  for (metadata::JournalEntry& entry : *page.mutable_changes()) out.changes.push_back(std::move(entry));
  co_return out;
}

task<Outcome<ChangePage>> read_first_changes(const Backend& backend, const Call& call, const std::string& shown,
                                             std::size_t limit) {
  CO_CHECK(check_open(call.bucket));
  auto page = co_await read_changes(backend, call, shown, limit);
  if (!page) co_return explain_refusal(call, shown, page.error());
  co_return page;
}

}  // namespace

task<Outcome<ChangePage>> Trees::changes(const Call& call, const std::string& cursor, std::size_t limit, Duration wait) const {
  CO_CHECK(co_await renew_rights(backend_, call));
  CO_CHECK(require_whole_disk(backend_, call, "s3:ListBucket"));
  ChangeWatcher* const watcher = backend_.companions.watcher;
  if (watcher == nullptr || wait == Duration::zero()) co_return co_await read_first_changes(backend_, call, cursor, limit);
  const TimePoint until = backend_.clock.now() + wait;
  ChangeWatcher::Watch watch = watcher->watch(call.bucket.record.id());
  CO_TRY(ChangePage page, co_await read_first_changes(backend_, call, cursor, limit));
  const Standby standby(call);
  while (page.changes.empty() && !page.more) {
    const bool may_have_changed = co_await watch.wait(until);
    if (!may_have_changed) break;
    const std::string reached = std::move(page.cursor);
    CO_TRY(page, co_await read_changes(backend_, call, reached, limit));
  }
  if (page.changes.empty()) co_return page;
  CO_CHECK(co_await renew_rights(backend_, call));
  CO_CHECK(require_whole_disk(backend_, call, "s3:ListBucket"));
  CO_CHECK(check_open(call.bucket));
  co_return page;
}

task<Outcome<RestorePoint>> Trees::restore_point(const Call& call, const std::string& cursor) const {
  CO_CHECK(require_whole_disk(backend_, call, "s3:ListBucket"));
  CO_CHECK(check_open(call.bucket));
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_MOMENT);
  request.set_time_us(UINT64_MAX);
  CO_TRY(auto page, answered(call, co_await backend_.metadata.tree(call.context, std::move(request))));
  page.mutable_next()->set_number(restore_of(call).opened_sequence());
  page.mutable_next()->set_text(restore_of(call).opened_mark());
  const auto read = co_await read_changes(backend_, call, cursor, 1);
  if (read || read.error().code == &kCursorExpired || read.error().code == &kListAgain) {
    RestorePoint in_place;
    apply_undone_spans(call, seen_until(own_cursor_key(call), cursor), false, in_place);
    if (in_place.later != RestorePoint::Later::none) co_return in_place;
    co_return Failure(kForeignCursor, "The cursor is valid, and no restore has undone what it has seen.");
  }
  if (read.error().code != &kForeignCursor) co_return read.error();
  if (restore_of(call).rehearsal()) co_return Failure(kRehearsalDisk);
  const auto point = find_restore_point(call, cursor, shown_cursor(backend_, call, page));
  if (!point) co_return Failure(kForeignCursor);
  co_return *point;
}

task<Outcome<>> Trees::record_rewind(const Call& call, const std::string& folder, const std::string& cursor) const {
  constexpr int kAttempts = 16;
  UndoneSpan span;
  span.set_to_us(backend_.clock.wall());
  span.set_from_us(cursor.empty() ? span.to_us() : seen_until(own_cursor_key(call), cursor));
  span.set_prefix(call.bucket.full_key(folder));
  for (int attempt = 1;; ++attempt) {
    const auto stored = co_await backend_.metadata.document(call.context, call.bucket.record.id(), metadata::DOCUMENT_RESTORE);
    if (!stored && stored.error().code != Errc::not_found) co_return failure(call, stored.error());
    DiskRestore restore;
    if (stored) restore = *decode_disk_restore(stored->content());
    add_rewind(restore, span);
    metadata::Command command;
    metadata::SetDocument& document = *command.mutable_set_document();
    document.set_bucket(call.bucket.record.id());
    document.set_kind(metadata::DOCUMENT_RESTORE);
    document.set_content(restore.SerializeAsString());
    document.set_revision(stored ? stored->revision() : 0);
    const auto written = co_await commit(backend_, call, std::move(command));
    if (written) co_return Outcome<>();
    if (written.error().code != &kChangedMeanwhile || attempt == kAttempts) co_return written.error();
  }
}

task<Outcome<std::uint64_t>> Trees::sequence_at(const Call& call, std::optional<std::string> cursor) const {
  if (!cursor) {
    metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_CHANGES);
    request.mutable_after()->set_number(UINT64_MAX);
    CO_TRY(const auto page, answered(call, co_await backend_.metadata.tree(call.context, std::move(request))));
    co_return page.head();
  }
  // The changes since the cursor need not be readable.
  const auto read = co_await read_changes(backend_, call, *cursor, 1);
  if (!read && read.error().code != &kCursorExpired && read.error().code != &kListAgain) co_return read.error();
  co_return parse_cursor(call, plain_cursor(call, *cursor))->number();
}

task<Outcome<std::string>> Trees::cursor_at(const Call& call, std::optional<WallMicros> moment) const {
  CO_CHECK(require_whole_disk(backend_, call, "s3:ListBucket"));
  CO_CHECK(check_open(call.bucket));
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_MOMENT);
  request.set_time_us(moment.value_or(UINT64_MAX));
  const auto page = co_await backend_.metadata.tree(call.context, std::move(request));
  if (!page && page.error().code == Errc::not_found) {
    co_return Failure(kCursorExpired, "The changes since this moment are no longer kept.");
  }
  if (!page) co_return failure(call, page.error());
  if (page->next().number() < restore_of(call).opened_sequence()) {
    co_return Failure(kCursorExpired, "The disk was restored from a backup after this moment, and has no earlier changes.");
  }
  co_return shown_cursor(backend_, call, *page);
}

}  // namespace gabion::gateway::objects
