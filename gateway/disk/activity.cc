// The route that tells who changed what in a folder.
#include <set>

#include "common/text.h"
#include "gateway/disk/person.h"
#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"
#include "gateway/iam/directory.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"

namespace gabion::gateway::disk {
namespace {

// Empty if only attributes changed.
std::string_view action_of(const metadata::JournalEntry& change) {
  const metadata::NodeState &now = change.node(), &before = change.before();
  if (now.deleted()) return "deleted";
  if (change.origin().cause() == metadata::CAUSE_RESTORE && change.former_key().empty()) return "restored";
  if (!change.has_before()) return change.kind() == metadata::JOURNAL_DELETE ? "restored" : "created";
  if (now.parent() != before.parent()) return "moved";
  if (now.name() != before.name()) return "renamed";
  return now.content() != before.content() ? "changed" : "";
}

}  // namespace

task<Outcome<>> list_activity(const Service& service, Request& request) {
  CO_TRY(const auto ref, request.node_ref());
  CO_TRY(const auto query, request.page_query());
  request.subject = ref.path;
  CO_TRY(const objects::ActivityPage page, co_await service.layer.trees.activity(request, ref, query));
  const iam::TenantPtr tenant = service.links.service().directory.tenant(request.identity->tenant);
  json::object body;
  json::array& events = body["events"].emplace_array();
  std::set<std::string> arrived;
  for (const metadata::JournalEntry& change : page.changes) {
    // A visitor's file is stored under a temporary name and then renamed, which is shown as one event.
    const bool is_visitors = change.origin().author() == objects::kVisitorAuthor;
    const std::string_view action = is_visitors && !change.node().is_folder() ? "created" : action_of(change);
    if (action.empty() || (is_visitors && !arrived.insert(change.node().node()).second)) continue;
    json::object event;
    event["time"] = iso_date(change.time_us());
    event["action"] = action;
    event["node"] = node_json(request.version_ids, change.node());
    event["path"] = change.key();
    if (!change.former_key().empty() && !is_visitors) event["former_path"] = change.former_key();
    if (is_visitors) event["visitor"] = true;
    name_person(event, "author", tenant.get(), change.origin().author());
    events.push_back(std::move(event));
  }
  if (!page.next.empty()) body["next"] = page.next;
  co_return co_await request.respond(std::move(body));
}

}  // namespace gabion::gateway::disk
