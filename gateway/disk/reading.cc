// The routes that read files, folders and the change feed.
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/disk/marks.h"
#include "gateway/disk/person.h"
#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"
#include "gateway/iam/directory.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"
#include "gateway/objects/disk_restore.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::uint64_t kWaitSecondsMax = 50;  // below the idle timeouts of common proxies

// A locator is the number of the file's folder, which stays when the folder is moved or deleted.
json::object located_json(const Request& request, const metadata::NodeState& state, bool with_locator) {
  json::object out = node_json(request.version_ids, state);
  if (with_locator && !state.is_folder() && !state.deleted()) {
    out["locator"] = objects::revision_text(request.version_ids, state.folder());
  }
  return out;
}

void state_access(const Service& service, Request& request) {
  request.exchange.set_header("x-gabion-access", service.layer.disks.is_read_only(request) ? "read" : "write");
  // Only the tenant's own users are told.
  const std::string& owner = request.bucket.record.owner();
  if (request.identity && request.identity->tenant == owner && service.accounts.directory.traits(owner).read_only) {
    request.exchange.set_header("x-gabion-account", "read-only");
  }
}

}  // namespace

task<Outcome<>> get_node(const Service& service, Request& request) {
  CO_TRY(const auto ref, request.node_ref());
  CO_TRY(const objects::Entry entry, co_await service.layer.trees.find(request, ref));
  request.subject = entry.path();
  Marks marks(service, request);
  CO_CHECK(co_await marks.load());
  json::object body = co_await marks.describe(entry);
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> list_children(const Service& service, Request& request) {
  CO_TRY(const auto ref, request.node_ref());
  CO_TRY(const auto query, request.page_query());
  // Before the entries, so that "unseen" covers no file that they lack.
  Marks marks(service, request);
  CO_CHECK(co_await marks.load());
  CO_TRY(const objects::EntryPage page, co_await service.layer.trees.children(request, ref, query));
  request.subject = page.subject.path();
  if (!page.subject.state().is_folder()) co_return invalid("This is a file, not a folder.");
  json::object body;
  json::array& entries = body["entries"].emplace_array();
  entries.reserve(page.entries.size());
  for (const objects::Entry& entry : page.entries) {
    marks.add_own(entry, entries.emplace_back(entry_json(request.version_ids, entry)).get_object());
  }
  set_next(page, body);
  body["folder"] = co_await marks.describe(page.subject);
  marks.add_unseen(page.subject, body);
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> list_nodes(const Service& service, Request& request) {
  CO_TRY(const auto query, request.page_query());
  CO_TRY(const bool locators, request.flag("locators"));
  CO_TRY(const objects::EntryPage page, co_await service.layer.trees.nodes(request, query));
  json::array nodes, stored;
  for (const objects::Entry& entry : page.entries) {
    nodes.push_back(located_json(request, entry.state(), locators));
    stored.emplace_back(entry.version().modified_us());
  }
  json::object body;
  body["stored_us"] = std::move(stored);
  body["nodes"] = std::move(nodes);
  const std::vector<std::string> restores = objects::restore_ids(request.bucket);
  if (!restores.empty()) body["restores"] = json::array(restores.begin(), restores.end());
  body["cursor"] = page.cursor;
  set_next(page, body);
  state_access(service, request);
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> list_changes(const Service& service, Request& request) {
  const objects::Trees& trees = service.layer.trees;
  CO_TRY(std::string cursor, request.required("cursor"));
  CO_TRY(const auto query, request.page_query());
  CO_TRY(const auto wait, request.number("wait", 0, kWaitSecondsMax));
  CO_TRY(const bool locators, request.flag("locators"));
  CO_TRY(const bool before, request.flag("before"));
  if (cursor == "now") {
    CO_TRY(cursor, co_await trees.cursor_at(request, std::nullopt));
  }
  const Duration patience = std::chrono::seconds(wait.value_or(0));
  CO_TRY(const objects::ChangePage page, co_await trees.changes(request, cursor, query.limit, patience));
  state_access(service, request);
  Marks marks(service, request);
  CO_CHECK(co_await marks.load());
  json::array changes, undone;
  for (const metadata::JournalEntry& entry : page.changes) {
    json::object node = located_json(request, before && entry.has_before() ? entry.before() : entry.node(), locators);
    if (before && !entry.has_before()) node["deleted"] = true;
    if (objects::puts_back(entry)) undone.push_back(node["id"]);
    marks.add_own(entry, node);
    changes.push_back(std::move(node));
  }
  json::object body;
  body["changes"] = std::move(changes);
  if (!undone.empty()) body["changed_by_restore"] = std::move(undone);
  body["cursor"] = page.cursor;
  body["more"] = page.more;
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> get_restore_point(const Service& service, Request& request) {
  using enum objects::RestorePoint::Later;
  CO_TRY(const std::string cursor, request.required("cursor"));
  CO_TRY(const objects::RestorePoint point, co_await service.layer.trees.restore_point(request, cursor));
  json::object body;
  body["time"] = iso_date(point.time);
  body["later_changes"] = point.later == none ? "none" : point.later == lost ? "lost" : "left_out";
  body["complete"] = point.complete;
  if (!point.prefixes.empty()) body["prefixes"] = json::array(point.prefixes.begin(), point.prefixes.end());
  if (!point.cursor.empty()) body["cursor"] = point.cursor;
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> search_names(const Service& service, Request& request) {
  CO_TRY(const std::string typed, request.required("q"));
  const std::string text(trim(typed));
  if (text.empty() || text.size() > objects::kNameBytesMax || !is_valid_utf8(text)) {
    co_return invalid("The parameter 'q' must be 1 to 255 bytes of UTF-8.");
  }
  CO_TRY(const auto query, request.page_query());
  CO_TRY(const objects::EntryPage page, co_await service.layer.trees.search(request, text, query));
  Marks marks(service, request);
  CO_CHECK(co_await marks.load());
  json::object body;
  json::array& entries = body["entries"].emplace_array();
  for (const objects::Entry& entry : page.entries) entries.push_back(co_await marks.describe(entry));
  set_next(page, body);
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> list_history(const Service& service, Request& request) {
  CO_TRY(const auto ref, request.node_ref());
  CO_TRY(const auto query, request.page_query());
  CO_TRY(const objects::EntryPage page, co_await service.layer.trees.history(request, ref, query));
  request.subject = page.subject.path();
  if (page.subject.state().is_folder()) co_return invalid("Only a file has a history.");
  const iam::TenantPtr tenant = service.links.service().directory.tenant(request.bucket.record.owner());
  const bool names_authors = tenant && tenant->name() == request.identity->tenant;
  json::array versions;
  for (const objects::Entry& entry : page.entries) {
    json::object version = entry_json(request.version_ids, entry);
    version["current"] = entry.state().revision() == page.subject.state().revision();
    if (entry.version().has_arrived_in()) {
      version["visitor"] = true;
    } else if (names_authors && !entry.state().deleted()) {
      name_person(version, "author", tenant.get(), entry.version().writer());
    }
    versions.push_back(std::move(version));
  }
  json::object body;
  body["versions"] = std::move(versions);
  set_next(page, body);
  co_return co_await request.respond(std::move(body));
}

}  // namespace gabion::gateway::disk
