// The change feed of a disk. A cursor is the encrypted sequence of a journal entry, its time, and a tag that binds both to the
// cluster and the bucket. It reveals nothing of other tenants' activity, and a restored server or a recreated disk refuses it.
#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/change_watcher.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/inner_call.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/renewal.h"

namespace gabion::gateway::objects {
namespace {

// `page` has the id of the cluster.
std::string cursor_text(const Call& call, const metadata::TreePage& page, const metadata::TreePosition& position) {
  constexpr std::size_t kTagBytes = 12;
  const std::string text = revision_text(call.version_ids, position.number()) + "." + hex_encode(as_bytes(position.text()));
  const std::string tag = hmac_sha256(revision_text(call.version_ids, call.bucket.record.id()), page.cluster() + text);
  return text + "." + hex_encode(as_bytes(tag.substr(0, kTagBytes)));
}

constexpr std::size_t kCursorNonceBytes = 12;

// Its own inverse.
std::string mask_cursor(const Call& call, std::string bytes) {
  std::string stream = bytes.substr(0, kCursorNonceBytes);
  const std::string key = revision_text(call.version_ids, call.bucket.record.id());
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
  return hex_encode(as_bytes(mask_cursor(call, std::move(cursor))));
}

std::string plain_cursor(const Call& call, const std::string& shown) {
  constexpr std::size_t kShownBytesMax = 512;
  if (!call.bucket.share) return shown;
  return mask_cursor(call, hex_decode(shown.substr(0, kShownBytesMax)).value_or("")).erase(0, kCursorNonceBytes);
}

std::optional<metadata::TreePosition> parse_cursor(const Call& call, std::string_view cursor) {
  const std::vector<std::string_view> fields = split(cursor, '.');
  if (fields.size() != 3) return std::nullopt;
  const auto sequence = parse_revision(call.version_ids, fields[0]);
  const auto time = hex_decode(fields[1]);
  if (!sequence || !time || time->size() != sizeof(WallMicros)) return std::nullopt;
  metadata::TreePosition position;
  position.set_number(*sequence);
  position.set_text(*time);
  return position;
}

// maintenance/destroyer.cc empties a disk as this author before it deletes it. A client must not copy those changes.
bool shows_destruction(const metadata::TreePage& page) {
  return std::ranges::any_of(page.changes(), [](const auto& entry) { return entry.origin().author() == "(destruction)"; });
}

task<Outcome<ChangePage>> read_changes(const Backend& backend, const Call& call, const std::string& shown, std::size_t limit) {
  const std::string cursor = plain_cursor(call, shown);
  const auto after = parse_cursor(call, cursor);
  if (!after) co_return Failure(kForeignCursor);
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_CHANGES);
  *request.mutable_after() = *after;
  request.set_limit(static_cast<std::uint32_t>(std::min(limit, kEntriesPerPageMax)));
  auto read = co_await backend.metadata.tree(call.context, std::move(request));
  // The cursor is from a history that the cluster no longer has.
  if (!read && read.error().code == Errc::conflict) co_return Failure(kForeignCursor);
  CO_TRY(auto page, answered(call, std::move(read)));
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

}  // namespace

task<Outcome<ChangePage>> Trees::changes(const Call& call, const std::string& cursor, std::size_t limit, Duration wait) const {
  CO_CHECK(co_await renew_rights(backend_, call));
  CO_CHECK(require_whole_disk(backend_, call, "s3:ListBucket"));
  ChangeWatcher* const watcher = backend_.companions.watcher;
  if (watcher == nullptr || wait == Duration::zero()) co_return co_await read_changes(backend_, call, cursor, limit);
  const TimePoint until = backend_.clock.now() + wait;
  ChangeWatcher::Watch watch = watcher->watch(call.bucket.record.id());
  CO_TRY(ChangePage page, co_await read_changes(backend_, call, cursor, limit));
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
  co_return page;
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
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_MOMENT);
  request.set_time_us(moment.value_or(UINT64_MAX));
  const auto page = co_await backend_.metadata.tree(call.context, std::move(request));
  if (!page && page.error().code == Errc::not_found) {
    co_return Failure(kCursorExpired, "The changes since this moment are no longer kept.");
  }
  if (!page) co_return failure(call, page.error());
  co_return shown_cursor(backend_, call, *page);
}

}  // namespace gabion::gateway::objects
