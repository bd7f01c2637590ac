// The routes of the trash, which has the items of all disks and shares. The arguments are the user, the name of an item, and a
// path in that if it is a folder.
#include "gateway/files/trash.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/encoding.h"
#include "gateway/nextcloud/branches.h"
#include "gateway/nextcloud/multistatus.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr s3::ErrorCode kNotInTrash{"NoSuchKey", 404, "The trash has no such item."};
constexpr s3::ErrorCode kCannotErase{
    "Forbidden", 403, "An app cannot erase anything for good. A manager of the disk can do that in Gabion's web application."};

// An item that is restored and deleted again gets another name.
std::string trash_name(const Branch& branch, const objects::Entry& item) {
  return fmt::format("{}-{}-{}", hex_encode(as_bytes(item.state().node())), hex_encode(as_bytes(files::deletion_of(item))),
                     branch.disk->name);
}

struct TrashItem {
  Branch branch;
  objects::Entry entry;  // what the whole path names
};

task<Outcome<objects::Entry>> find_in_trash(const Service& service, const Request& request, const Branch& branch) {
  objects::PageQuery query;
  do {
    CO_TRY(objects::EntryPage page, co_await service.layer.trees.trash(request, query));
    for (objects::Entry& item : page.entries) {
      if (trash_name(branch, item) == request.arguments[1]) co_return std::move(item);
    }
    query.token = std::move(page.next);
  } while (!query.token.empty());
  co_return Failure(kNotInTrash);
}

// Opens its disk in the request.
task<Outcome<TrashItem>> open_trash_item(const Service& service, Request& request) {
  CO_TRY(const std::string below, tree_path(std::span(request.arguments).subspan(2)));
  const std::string& name = request.arguments[1];
  const std::string disk = name.substr(name.find('-', name.find('-') + 1) + 1);
  CO_TRY(const std::vector<Branch> branches, co_await list_branches(service, request, {}));
  const auto branch = std::ranges::find_if(branches, [&](const Branch& each) { return each.disk->name == disk; });
  if (branch == branches.end()) co_return Failure(kNotInTrash);
  TrashItem item{*branch, {}};
  CO_CHECK(co_await open_branch(service, request, item.branch));
  CO_TRY(item.entry, co_await find_in_trash(service, request, item.branch));
  request.location.path = item.entry.path() + below;
  if (below.empty()) co_return item;
  if (!item.entry.state().is_folder()) co_return Failure(kNotInTrash);
  const auto ref = objects::NodeRef::by_path(request.location.path);
  const objects::PageQuery first({}, 1);
  CO_TRY(objects::EntryPage page, co_await service.layer.trees.children_with_deleted(request, ref, first));
  if (!page.subject.state().deleted() || files::deletion_of(page.subject) != files::deletion_of(item.entry)) {
    co_return Failure(kNotInTrash);
  }
  item.entry = std::move(page.subject);
  co_return item;
}

class TrashListing {
 public:
  TrashListing(const Service& service, Request& request, const webdav::PropertyQuery& query)
      : service_(service), request_(request), response_(request, query), base_(webdav::requested_href(request.head)) {}

  task<Outcome<>> run() {
    const bool with_children = request_.head.get("depth") != "0";
    if (request_.arguments.size() == 1) {
      const Properties folder{{"d:resourcetype", "<d:collection/>"}};
      CO_CHECK(co_await response_.add(base_ + "/", folder));
      const BranchVisitor visit = [this](const objects::Call& call, const Branch& branch) { return add_items(call, branch); };
      if (with_children) CO_CHECK(co_await for_each_branch(service_, request_, {}, "ListTrash", visit));
    } else {
      CO_TRY(const TrashItem item, co_await open_trash_item(service_, request_));
      CO_CHECK(co_await add(item.branch, item.entry, {}));
      if (with_children && item.entry.state().is_folder()) CO_CHECK(co_await add_contents(item));
    }
    co_return co_await response_.finish();
  }

 private:
  task<Outcome<>> add_items(const objects::Call& call, const Branch& branch) {
    objects::PageQuery query;
    do {
      CO_TRY(objects::EntryPage page, co_await service_.layer.trees.trash(call, query));
      for (const objects::Entry& item : page.entries) CO_CHECK(co_await add(branch, item, trash_name(branch, item)));
      query.token = std::move(page.next);
      if (!query.token.empty()) CO_CHECK(co_await response_.flush());
    } while (!query.token.empty());
    co_return Outcome<>();
  }

  // What was deleted with the folder.
  task<Outcome<>> add_contents(const TrashItem& folder) {
    const auto ref = objects::NodeRef::by_path(folder.entry.path());
    objects::PageQuery query;
    do {
      CO_TRY(objects::EntryPage page, co_await service_.layer.trees.children_with_deleted(request_, ref, query));
      for (const objects::Entry& child : page.entries) {
        if (!child.state().deleted() || files::deletion_of(child) != files::deletion_of(folder.entry)) continue;
        CO_CHECK(co_await add(folder.branch, child, child.state().name()));
      }
      query.token = std::move(page.next);
      if (!query.token.empty()) CO_CHECK(co_await response_.flush());
    } while (!query.token.empty());
    co_return Outcome<>();
  }

  task<Outcome<>> add(const Branch& branch, const objects::Entry& entry, std::string_view name) {
    objects::SyncEntry item;
    item.entry = entry;
    item.tag = "deleted";
    const WallMicros deleted = entry.has_marker() ? entry.marker().modified_us() : entry.version().entry().ended_us();
    Properties properties = properties_of(*branch.disk, item, entry.state().name());
    properties.emplace_back("nc:trashbin-filename", webdav::xml_text(entry.state().name()));
    properties.emplace_back("nc:trashbin-original-location", webdav::xml_text(branch.tree_path_of(entry.path())));
    properties.emplace_back("nc:trashbin-deletion-time", std::to_string(deleted / 1'000'000));
    properties.emplace_back("nc:has-preview", "false");
    return response_.add(webdav::href_below(base_, name, entry.state().is_folder()), properties);
  }

  const Service& service_;
  Request& request_;
  Multistatus response_;
  const std::string base_;
};

}  // namespace

task<Outcome<>> list_trash(const Service& service, Request& request) {
  CO_TRY(const webdav::PropertyQuery query, co_await read_property_query(request));
  TrashListing listing(service, request, query);
  co_return co_await listing.run();
}

task<Outcome<>> restore_from_trash(const Service& service, Request& request) {
  CO_TRY(const Segments destination, parse_url(request.head.get("destination")));
  if (!match_segments("remote.php/dav/trashbin/*/restore/...", destination)) {
    co_return webdav::bad_request("An item returns only to where it was. Move it to /remote.php/dav/trashbin/USER/restore/.");
  }
  CO_TRY(const TrashItem item, co_await open_trash_item(service, request));
  const objects::Entry& entry = item.entry;
  CO_CHECK(co_await files::restore(service.layer, request, entry.path(), files::deletion_of(entry), entry.state().node()));
  co_return co_await request.respond_empty(201);
}

task<Outcome<>> refuse_erasure(const Service& /*service*/, Request& /*request*/) { co_return Failure(kCannotErase); }

}  // namespace gabion::gateway::nextcloud
