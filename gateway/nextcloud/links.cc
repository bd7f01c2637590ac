// The routes of the sharing API, which has the caller's own links that work. As in the disk API, a shared folder has none, and a
// device can show the URL of a link, or change it, only if it has made it.
#include "gateway/links/links.h"
#include "gateway/http/forwarded.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "common/text.h"
#include "gateway/links/service.h"
#include "gateway/links/store.h"
#include "gateway/nextcloud/branches.h"
#include "gateway/nextcloud/link_fields.h"
#include "gateway/nextcloud/ocs.h"
#include "gateway/nextcloud/properties.h"

namespace gabion::gateway::nextcloud {
namespace {

task<Outcome<Parameters>> read_share_fields(Request& request) {
  CO_TRY(const std::string body, co_await request.read_xml());
  co_return parse_parameters(request.head.query(), body);
}

json::object describe_share(const objects::Call& call, const Branch& branch, const links::CreatedLink& shown) {
  const std::uint64_t file_id = numeric_id(*branch.disk, objects::parse_node(shown.link.node).value_or(""));
  return share_json(shown, branch.tree_path_of(shown.link.path.value_or("")), file_id, call.identity->id);
}

task<Outcome<std::vector<links::LinkSummary>>> own_links(const Service& service, const Request& request,
                                                         const objects::SyncDisk& disk) {
  std::vector<links::LinkSummary> out;
  if (disk.share) co_return out;
  const auto all = co_await service.links.service().store.summaries(request.context, disk.record.id());
  if (!all) co_return objects::failure(request, all.error());
  for (const links::LinkSummary& link : **all) {
    if (link.creator == request.identity->id) out.push_back(link);
  }
  co_return out;
}

// Without the URL if the caller may not have that.
task<Outcome<links::CreatedLink>> show_own_link(const Service& service, const objects::Call& call, const links::LinkSummary& link,
                                                std::string origin) {
  auto shown = co_await service.links.show(call, link.id, origin);
  if (shown || shown.error().code != &s3::kAccessDenied) co_return shown;
  CO_TRY(links::ReachingLinks reaching, co_await service.links.reaching(call, std::vector(1, link.node)));
  for (links::Link& each : reaching.managed) {
    if (each.id != link.id || !each.path) continue;
    links::CreatedLink out;
    out.link = std::move(each);
    co_return out;
  }
  co_return Failure(links::kNoSuchLink);
}

struct OwnShare {
  Branch branch;
  links::CreatedLink shown;
};

// The link whose number is the request's argument. Opens its disk in the request.
task<Outcome<OwnShare>> open_share(const Service& service, Request& request) {
  CO_TRY(const std::vector<Branch> branches, co_await list_branches(service, request, {}));
  OwnShare out;
  std::optional<links::LinkSummary> found;
  for (const Branch& branch : branches) {
    CO_TRY(const auto own, co_await own_links(service, request, *branch.disk));
    for (const links::LinkSummary& link : own) {
      if (parse_u64(request.arguments[0]) != share_number(link.id)) continue;
      if (found) co_return Failure(webdav::kForbidden, "Two links have this number. Use Gabion's web application for them.");
      found = link;
      out.branch = branch;
    }
  }
  if (!found) co_return Failure(links::kNoSuchLink);
  CO_CHECK(co_await open_branch(service, request, out.branch));
  request.destination = found->id;
  CO_TRY(out.shown, co_await show_own_link(service, request, *found, http::requested_origin(request.head)));
  request.location.path = out.shown.link.path.value_or("");
  co_return out;
}

}  // namespace

task<Outcome<>> list_shares(const Service& service, Request& request) {
  CO_TRY(Parameters sent, parse_parameters(request.head.query(), {}));
  const bool is_whole = sent["path"].empty(), of_children = sent["subfiles"] == "true";
  CO_TRY(const std::string scope, parse_tree_path(sent["path"]));
  json::array shares;
  const BranchVisitor visit = [&](const objects::Call& call, const Branch& branch) -> task<Outcome<>> {
    CO_TRY(const auto own, co_await own_links(service, request, *branch.disk));
    for (const links::LinkSummary& link : own) {
      const auto ref = objects::NodeRef::by_id(link.node);
      const auto entry = co_await service.layer.trees.find(call, ref);
      if (!entry && entry.error().code->status >= 500) co_return entry.error();
      if (!entry) continue;
      const std::string path = branch.tree_path_of(entry->path());
      if (!is_whole && (of_children ? path.empty() || webdav::parent_of(path) != scope : path != scope)) continue;
      const auto shown = co_await show_own_link(service, call, link, http::requested_origin(request.head));
      if (!shown && shown.error().code->status >= 500) co_return shown.error();
      if (shown && !shown->link.death) shares.push_back(describe_share(call, branch, *shown));
    }
    co_return Outcome<>();
  };
  if (sent["shared_with_me"] != "true") CO_CHECK(co_await for_each_branch(service, request, scope, "ListLinks", visit));
  co_return co_await respond_ocs(request, std::move(shares));
}

task<Outcome<>> create_share(const Service& service, Request& request) {
  CO_TRY(Parameters sent, co_await read_share_fields(request));
  CO_TRY(links::NewLink wanted, parse_new_share(sent));
  CO_TRY(const std::string path, parse_tree_path(sent["path"]));
  CO_TRY(const Located found, co_await open_by_path(service, request, path));
  if (found.disk->share) co_return Failure(objects::kNotInShares);
  // A forgotten path must not share the whole home.
  if (found.entry.path().empty()) co_return Failure(webdav::kForbidden, "Link to a whole disk in Gabion's web application.");
  wanted.node = objects::NodeRef::by_id(found.entry.state().node());
  wanted.origin = http::requested_origin(request.head);
  CO_TRY(const links::CreatedLink created, co_await service.links.create(request, wanted));
  request.destination = created.link.id;
  co_return co_await respond_ocs(request, describe_share(request, branch_of(found.disk, path), created));
}

task<Outcome<>> get_share(const Service& service, Request& request) {
  CO_TRY(const OwnShare share, co_await open_share(service, request));
  json::array one;
  one.push_back(describe_share(request, share.branch, share.shown));
  co_return co_await respond_ocs(request, std::move(one));
}

task<Outcome<>> change_share(const Service& service, Request& request) {
  CO_TRY(const Parameters sent, co_await read_share_fields(request));
  CO_TRY(OwnShare share, co_await open_share(service, request));
  CO_TRY(const links::LinkChange change, parse_share_change(sent, share.shown.link));
  const std::string id = share.shown.link.id;
  CO_TRY(share.shown.link, co_await service.links.change(request, id, change));
  co_return co_await respond_ocs(request, describe_share(request, share.branch, share.shown));
}

task<Outcome<>> delete_share(const Service& service, Request& request) {
  CO_TRY(const OwnShare share, co_await open_share(service, request));
  CO_CHECK(co_await service.links.revoke(request, share.shown.link.id));
  co_return co_await respond_ocs(request, json::array());
}

// Android needs each of these lists.
task<Outcome<>> list_sharees(const Service& /*service*/, Request& request) {
  json::object nobody;
  for (const char* const kind : {"users", "groups", "remotes", "remote_groups", "emails"}) nobody[kind].emplace_array();
  json::object out = nobody;
  out["exact"] = std::move(nobody);
  return respond_ocs(request, std::move(out));
}

}  // namespace gabion::gateway::nextcloud
