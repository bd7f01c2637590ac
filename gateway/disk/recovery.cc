// The routes of the trash, of erasing history, and of rewinding.
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/disk/person.h"
#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"
#include "gateway/disk/sharing.h"
#include "gateway/disk/timestamps.h"
#include "gateway/files/buried.h"
#include "gateway/files/rewind.h"
#include "gateway/files/space.h"
#include "gateway/files/trash.h"
#include "gateway/iam/directory.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"
#include "gateway/objects/page_memory.h"
#include "metadata/erased_deletion.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kRewindLineBytes = 2 * KiB;  // of a change in the report, with two paths

std::string_view action_name(files::RewindPlan::Action action) {
  switch (action) {
    case files::RewindPlan::Action::restore: return "restore";
    case files::RewindPlan::Action::revert: return "revert";
    case files::RewindPlan::Action::move: return "move";
    case files::RewindPlan::Action::remove: break;
  }
  return "delete";
}

json::object report_json(const files::RewindReport& report, bool preview) {
  json::array changes, failures;
  for (const files::RewindReport::Change& change : report.changes) {
    json::object shown;
    shown["action"] = action_name(change.action);
    shown["kind"] = change.is_folder ? "folder" : "file";
    shown["path"] = change.path;
    if (!change.from.empty()) shown["from"] = change.from;
    changes.push_back(std::move(shown));
  }
  for (const auto& [path, failure] : report.failures) {
    json::object shown = error_json(failure);
    shown["path"] = path;
    failures.push_back(std::move(shown));
  }
  json::object body;
  body["preview"] = preview;
  body["total"] = report.total;
  body["changes"] = std::move(changes);
  body["failed"] = report.failed;
  body["failures"] = std::move(failures);
  body["undo"] = report.undo;
  return body;
}

task<Outcome<std::string>> read_moment(const Service& service, const Request& request, const Fields& fields) {
  CO_TRY(const auto time, fields.text("time"));
  CO_TRY(auto cursor, fields.text("cursor"));
  if (time.has_value() == cursor.has_value()) co_return invalid("Give either 'time' or 'cursor'.");
  if (cursor) co_return *std::move(cursor);
  const auto moment = parse_timestamp(*time);
  if (!moment) co_return invalid("'time' must be an RFC 3339 time with its zone, such as 2026-03-01T14:30:00Z.");
  co_return co_await service.layer.trees.cursor_at(request, moment);
}

template <class Purge>
task<Outcome<>> run_purge(Request& request, Purge purge) {
  const std::string* const path = request.parameter("path");
  const std::string* const all = request.parameter("all");
  if (path) request.subject = typed_path(*path);
  if (all ? path != nullptr || *all != "true" : request.subject.empty()) {
    co_return invalid("Give either the 'path' of an item, or 'all=true'.");
  }
  request.allow_early_response();
  CO_TRY(const std::uint64_t erased, co_await purge(request.subject));
  json::object body;
  body["erased"] = erased;
  co_return co_await request.respond(std::move(body));
}

// What one deletion has removed from a folder. That is live again once a file in it is restored.
task<Outcome<objects::EntryPage>> open_deleted_folder(const Service& service, Request& request, const objects::PageQuery& query) {
  CO_TRY(const std::string path, request.required("path"));
  request.subject = typed_path(path);
  const auto ref = objects::NodeRef::by_path(request.subject);
  CO_TRY(objects::EntryPage page, co_await service.layer.trees.children_with_deleted(request, ref, query));
  if (!page.subject.state().is_folder()) co_return invalid("This is a file, not a folder.");
  const std::string* const text = request.parameter("deletion");
  const auto deletion = text ? hex_decode(*text) : files::deletion_of(page.subject);
  if (!deletion) co_return invalid("'deletion' must be as the trash has it.");
  std::erase_if(page.entries,
                [&](const objects::Entry& entry) { return !entry.state().deleted() || files::deletion_of(entry) != *deletion; });
  co_return page;
}

// An item that was restored and deleted again has the same path and node, but may hold what the caller has never seen.
task<Outcome<>> check_same_deletion(const Service& service, const Request& request, std::string path, std::string node,
                                    std::string deletion) {
  const auto is_meant = [&](const objects::Entry& entry) {
    return entry.state().node() == node && hex_encode(as_bytes(files::deletion_of(entry))) == deletion;
  };
  const auto ref = objects::NodeRef::by_path(path);
  const objects::PageQuery first({}, 1);
  CO_TRY(const objects::EntryPage top, co_await service.layer.trees.children_with_deleted(request, ref, first));
  if (is_meant(top.subject)) co_return Outcome<>();
  // An interrupted erasure can be repeated.
  const std::string prefix = hex_encode(as_bytes(metadata::kErasedDeletionPrefix));
  const std::string begun = std::string(deletion).replace(0, prefix.size(), prefix);
  if (top.subject.state().node() == node && hex_encode(as_bytes(files::deletion_of(top.subject))) == begun) co_return Outcome<>();
  CO_TRY(const auto buried, co_await files::find_buried(service.layer, request, path));
  if (std::ranges::any_of(buried, is_meant, &files::BuriedFile::entry)) co_return Outcome<>();
  co_return Failure(s3::kNoSuchKey, "The trash has no such item.");
}

}  // namespace

task<Outcome<>> list_trash(const Service& service, Request& request) {
  CO_TRY(const auto query, request.page_query());
  const bool is_whole = request.parameter("path") == nullptr && request.parameter("deletion") == nullptr;
  auto reading = is_whole ? service.layer.trees.trash(request, query) : open_deleted_folder(service, request, query);
  CO_TRY(const objects::EntryPage page, co_await std::move(reading));
  const iam::TenantPtr tenant = service.links.service().directory.tenant(request.identity->tenant);
  json::array entries;
  for (const objects::Entry& entry : page.entries) {
    json::object shown = entry_json(request.version_ids, entry);
    shown["deleted_at"] = iso_date(entry.has_marker() ? entry.marker().modified_us() : entry.version().entry().ended_us());
    shown["deletion"] = hex_encode(as_bytes(files::deletion_of(entry)));
    if (entry.marker().entry().superseded_us() != 0) shown["name_reused"] = true;
    name_person(shown, "deleted_by", tenant.get(), entry.deleted_by());
    entries.push_back(std::move(shown));
  }
  json::object body;
  body["entries"] = std::move(entries);
  set_next(page, body);
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> purge_trash(const Service& service, Request& request) {
  std::string node;
  if (const std::string* const text = request.parameter("node")) {
    CO_TRY(node, read_node_id("node", *text));
    if (node.empty() || request.parameter("path") == nullptr) co_return invalid("Give 'node' and 'path' as the trash has them.");
  }
  const std::string* const deletion = request.parameter("deletion");
  if (deletion != nullptr && node.empty()) co_return invalid("'deletion' needs 'node' and 'path'.");
  const auto purge = [&](std::string path) -> task<Outcome<std::uint64_t>> {
    if (deletion != nullptr) CO_CHECK(co_await check_same_deletion(service, request, path, node, *deletion));
    co_return co_await files::purge(service.layer, request, path, node);
  };
  co_return co_await run_purge(request, purge);
}

task<Outcome<>> purge_history(const Service& service, Request& request) {
  const auto purge = [&](const std::string& path) { return files::purge_versions(service.layer, request, path); };
  co_return co_await run_purge(request, purge);
}

task<Outcome<>> rewind_disk(const Service& service, Request& request) {
  CO_TRY(const json::object body, co_await request.read_json());
  const Fields fields(body);
  const Outcome<> known = fields.allow_only({"node", "path", "time", "cursor", "preview"});
  CO_CHECK(known);
  files::RewindOptions options;
  CO_TRY(options.folder, fields.node_ref());
  CO_TRY(options.preview, fields.flag("preview"));
  CO_TRY(options.cursor, co_await read_moment(service, request, fields));
  const Sharing sharing(service.links.service());
  CO_TRY(const iam::TenantPtr tenant, co_await sharing.tenant_of(request));
  options.denials = objects::DenyRules(request.bucket.record.name(), request.bucket.policy, *tenant);
  request.undoes = true;
  request.subject = options.folder.path;
  request.detail = options.preview ? "preview" : "";
  http::ResponseHold hold(request.exchange.response_account());
  CO_CHECK(co_await objects::reserve_for_response(request, hold, files::RewindReport::kListedMax * kRewindLineBytes));
  request.allow_early_response();
  CO_TRY(const files::RewindReport report, co_await files::rewind(service.layer, request, service.rewinds, options));
  co_return co_await request.respond(report_json(report, options.preview));
}

}  // namespace gabion::gateway::disk
