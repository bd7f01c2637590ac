// The operations of Trees that read files and folders. A node id says nothing about rights, so what a read finds is authorized
// by the path that it had in the same snapshot.
#include "gateway/objects/disks/navigation.h"

#include <algorithm>

#include "common/encoding.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/disks/shares.h"
#include "gateway/objects/page_memory.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/renewal.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::string_view kList = "s3:ListBucket";
constexpr std::string_view kListVersions = "s3:ListBucketVersions";
constexpr Duration kScanPatience = std::chrono::seconds(2);  // for a page to fill

Outcome<> set_page(const Call& call, const PageQuery& query, metadata::TreeRequest& request) {
  request.set_since(history_start(call, call.bucket));
  request.set_limit(static_cast<std::uint32_t>(std::min(query.limit, kEntriesPerPageMax)));
  if (query.token.empty()) return {};
  const std::size_t dot = query.token.find('.');
  const auto number = parse_revision(call.version_ids, std::string_view(query.token).substr(0, dot));
  const auto text = dot == std::string::npos ? std::nullopt : hex_decode(std::string_view(query.token).substr(dot + 1));
  if (!number || !text) return Failure(s3::kInvalidArgument, "The page token is not one that this server gave out.");
  request.mutable_after()->set_number(*number);
  request.mutable_after()->set_text(*text);
  return {};
}

std::string next_page_token(const Call& call, const metadata::TreePage& page) {
  if (!page.has_next()) return {};
  return revision_text(call.version_ids, page.next().number()) + "." + hex_encode(as_bytes(page.next().text()));
}

void add_page(const Call& call, metadata::TreePage& page, EntryPage& out) {
  out.subject.Swap(page.mutable_subject());
  out.entries.reserve(out.entries.size() + static_cast<std::size_t>(page.entries_size()));
  for (Entry& entry : *page.mutable_entries()) out.entries.push_back(std::move(entry));
  out.next = next_page_token(call, page);
}

bool may_list(const Backend& backend, const Call& call, std::string_view action, const std::string& path) {
  const StatedFact prefix(call, "s3:prefix", path);
  const StatedFact delimiter(call, "s3:delimiter", "/");
  return require_of_bucket(backend, call, action).has_value();
}

bool may_list_folder_of(const Backend& backend, const Call& call, std::string_view action, std::string_view path) {
  const std::string folder(folder_of(path));
  return folder.empty() || may_list(backend, call, action, folder);
}

task<Outcome<EntryPage>> page_of_node(const Backend& backend, const Call& call, const NodeRef& ref, const PageQuery& query,
                                      metadata::TreeRead read, std::string_view action) {
  metadata::TreeRequest request = tree_request(call.bucket, read);
  CO_CHECK(set_page(call, query, request));
  CO_TRY(auto page, co_await read_node(backend, call, ref, std::move(request), action));
  EntryPage out;
  add_page(call, page, out);
  co_return out;
}

task<Outcome<metadata::TreePage>> read_disk_page(const Backend& backend, const Call& call, const metadata::TreeRequest& request) {
  return read_counted(call, request.limit(), [&]() -> task<Outcome<metadata::TreePage>> {
    co_return answered(call, co_await backend.metadata.tree(call.context, request));
  });
}

// The metadata looks at a bounded number of rows for each read. What is in a folder that the caller may not list is left out.
task<Outcome<EntryPage>> scan_disk(const Backend& backend, const Call& call, metadata::TreeRequest request,
                                   const PageQuery& query, std::string_view action) {
  CO_CHECK(require_whole_disk(backend, call, action));
  CO_CHECK(set_page(call, query, request));
  const TimePoint until = backend.clock.now() + kScanPatience;
  EntryPage out;
  std::size_t bytes = 0;
  for (;;) {
    CO_TRY(auto page, co_await read_disk_page(backend, call, request));
    bytes += memory_of(page);
    const auto found = static_cast<std::uint32_t>(page.entries_size());
    add_page(call, page, out);
    CO_CHECK(count_kept_pages(call, bytes));
    if (!page.has_next() || found >= request.limit() || backend.clock.now() >= until) break;
    request.set_limit(request.limit() - found);
    *request.mutable_after() = page.next();
  }
  CO_CHECK(co_await renew_rights(backend, call));
  CO_CHECK(require_whole_disk(backend, call, action));
  std::erase_if(out.entries, [&](const Entry& entry) { return !may_list_folder_of(backend, call, action, entry.path()); });
  co_return out;
}

task<Outcome<metadata::TreePage>> read_authorized_node(const Backend& backend, const Call& call, const NodeRef& ref,
                                                       metadata::TreeRequest request, std::string_view action) {
  CO_CHECK(co_await renew_rights(backend, call));
  const bool only_finds = request.read() == metadata::TREE_FIND;
  if (ref.node) request.set_node(*ref.node);
  request.set_path(ref.path);
  const ClusterWait wait(backend, call);
  auto page = co_await backend.metadata.tree(lookup_context(call), std::move(request));
  if (!page && page.error().code != Errc::not_found) co_return failure(call, page.error());
  if (!page) {
    const bool may_know =
        ref.node ? require_whole_disk(backend, call, action).has_value() : may_list(backend, call, action, ref.path);
    co_return may_know ? Failure(s3::kNoSuchKey, "The file or folder does not exist.") : Failure(s3::kAccessDenied);
  }
  const Entry& found = page->subject();
  const bool is_allowed = may_list(backend, call, action, found.path()) ||
                          (only_finds && !found.path().empty() &&
                           authorize_tagged(backend, call, call.bucket, "s3:GetObject", found.path(), found.version().tags()));
  if (!is_allowed) co_return Failure(s3::kAccessDenied);
  co_return *std::move(page);
}

}  // namespace

task<Outcome<metadata::TreePage>> read_node(const Backend& backend, const Call& call, const NodeRef& ref,
                                            metadata::TreeRequest request, std::string_view action) {
  if (request.read() == metadata::TREE_FIND) return read_authorized_node(backend, call, ref, std::move(request), action);
  const std::size_t entries = request.limit();
  return read_counted(call, entries, [&backend, &call, &ref, action, kept = std::move(request)] {
    return read_authorized_node(backend, call, ref, kept, action);
  });
}

task<Outcome<Entry>> Trees::find(const Call& call, const NodeRef& ref) const {
  CO_TRY(auto page, co_await read_node(backend_, call, ref, tree_request(call.bucket, metadata::TREE_FIND), kList));
  page.mutable_subject()->set_placement(page.placement());
  co_return std::move(*page.mutable_subject());
}

task<Outcome<EntryPage>> Trees::children(const Call& call, const NodeRef& folder, const PageQuery& query) const {
  return page_of_node(backend_, call, folder, query, metadata::TREE_CHILDREN, kList);
}

task<Outcome<EntryPage>> Trees::children_with_deleted(const Call& call, const NodeRef& folder, const PageQuery& query) const {
  return page_of_node(backend_, call, folder, query, metadata::TREE_DELETED, kListVersions);
}

task<Outcome<EntryPage>> Trees::history(const Call& call, const NodeRef& file, const PageQuery& query) const {
  return page_of_node(backend_, call, file, query, metadata::TREE_HISTORY, kListVersions);
}

task<Outcome<EntryPage>> Trees::nodes(const Call& call, const PageQuery& query) const {
  CO_CHECK(require_whole_disk(backend_, call, kList));
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_NODES);
  CO_CHECK(set_page(call, query, request));
  EntryPage out;
  // Before the nodes, so that no change falls between the two.
  CO_TRY(out.cursor, co_await cursor_at(call, std::nullopt));
  CO_TRY(auto page, co_await read_disk_page(backend_, call, request));
  add_page(call, page, out);
  co_return out;
}

task<Outcome<EntryPage>> Trees::search(const Call& call, const std::string& text, const PageQuery& query) const {
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_SEARCH);
  request.set_text(text);
  return scan_disk(backend_, call, std::move(request), query, kList);
}

task<Outcome<EntryPage>> Trees::trash(const Call& call, const PageQuery& query) const {
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_TRASH);
  request.set_with_buried(true);
  return scan_disk(backend_, call, std::move(request), query, kListVersions);
}

task<Outcome<ActivityPage>> Trees::activity(const Call& call, const NodeRef& ref, const PageQuery& query) const {
  CO_CHECK(require_whole_disk(backend_, call, kListVersions));
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_ACTIVITY);
  CO_CHECK(set_page(call, query, request));
  CO_TRY(auto page, co_await read_node(backend_, call, ref, std::move(request), kListVersions));
  ActivityPage out;
  out.next = next_page_token(call, page);
  for (metadata::JournalEntry& change : *page.mutable_changes()) {
    const auto is_listable = [&](const std::string& path) { return may_list_folder_of(backend_, call, kListVersions, path); };
    if (is_listable(change.key()) && is_listable(change.former_key())) out.changes.push_back(std::move(change));
  }
  co_return out;
}

task<Outcome<std::optional<Entry>>> Trees::find_content(const Call& call, const metadata::NodeState& state) const {
  CO_CHECK(require_whole_disk(backend_, call, kListVersions));
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_CONTENT);
  *request.mutable_state() = state;
  request.set_since(history_start(call, call.bucket));
  auto read = co_await backend_.metadata.tree(call.context, std::move(request));
  std::optional<Entry> out;
  if (!read && read.error().code == Errc::not_found && call.bucket.share) co_return out;  // it is outside the share
  CO_TRY(auto page, answered(call, std::move(read)));
  if (page.entries_size() != 0) out = std::move(*page.mutable_entries(0));
  if (!out) CO_CHECK(check_open(call.bucket));  // it may yet arrive
  co_return out;
}

}  // namespace gabion::gateway::objects
