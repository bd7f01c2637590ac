#include "gateway/nextcloud/listing.h"

#include <algorithm>
#include <set>
#include <utility>

#include "gateway/http/forwarded.h"
#include "gateway/iam_api/call.h"
#include "gateway/nextcloud/details.h"
#include "gateway/nextcloud/multistatus.h"
#include "gateway/nextcloud/user_tree.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr std::string_view kFingerprint = "oc:data-fingerprint", kPrivateLink = "oc:privatelink";
constexpr std::string_view kQuotaUsed = "d:quota-used-bytes", kQuotaAvailable = "d:quota-available-bytes";
constexpr std::string_view kUnlimited = "-3";

class Listing {
 public:
  Listing(const Service& service, Request& request, const webdav::PropertyQuery& query, std::string path, bool with_children)
      : service_(service),
        request_(request),
        query_(query),
        response_(request, query),
        details_(service, query),
        path_(std::move(path)),
        base_(webdav::requested_href(request.head)),
        with_children_(with_children) {}

  task<Outcome<>> run() {
    // The tree is read before the folder, so that the root's tag is never newer than its entries.
    const bool must_be_fresh = path_.empty() || (response_.is_named(kFingerprint) && request_.is_from_sync_engine());
    auto reading = must_be_fresh ? service_.trees.read(request_) : service_.trees.recent(request_);
    CO_TRY(tree_, co_await std::move(reading));
    CO_TRY(place_, co_await service_.trees.resolve(request_, path_));
    if (place_.disk) {
      CO_CHECK(co_await list_disk());
    } else if (path_.empty()) {
      objects::SyncDisk nothing;
      nothing.is_home = nothing.top.may_read = true;
      nothing.top.entry.mutable_state()->set_is_folder(true);
      CO_CHECK(co_await add_subject(nothing, nothing.top));
    } else {
      co_return Failure(webdav::kNotFound);
    }
    if (path_.empty() && with_children_) CO_CHECK(co_await add_mounts());
    co_return co_await response_.finish();
  }

 private:
  task<Outcome<>> list_disk() {
    CO_CHECK(co_await service_.trees.open(request_, place_));
    if (response_.is_named(kQuotaUsed) || response_.is_named(kQuotaAvailable)) {
      // A listing is of use without the quota.
      if (const auto space = co_await service_.layer.disks.space(request_)) space_ = *space;
    }
    CO_CHECK(co_await details_.load(request_));
    const objects::SyncView view(service_.layer);
    const objects::SyncView::Visitor visit = [this](const auto& entries, bool more) { return add_page(entries, more); };
    co_return co_await view.list(request_, place_.location.path, with_children_, visit);
  }

  task<Outcome<>> add_page(const std::vector<objects::SyncEntry>& entries, bool more) {
    for (const objects::SyncEntry& item : entries) {
      if (!std::exchange(has_subject_, true)) {
        CO_CHECK(co_await add_subject(*place_.disk, item));
        continue;
      }
      const std::string& name = item.entry.state().name();
      CO_CHECK(co_await add_child(details_, *place_.disk, item, name));
      const auto may_clash = [&](const Mount& mount) { return mount.may_be_named(name); };
      if (path_.empty() && std::ranges::any_of(tree_->mounts, may_clash)) taken_.insert(name);
    }
    if (more) CO_CHECK(co_await response_.flush());
    co_return Outcome<>();
  }

  // Only the subject has a quota. The desktop app would remember that of a child until its tag changes.
  task<Outcome<>> add_subject(const objects::SyncDisk& disk, objects::SyncEntry item) {
    if (path_.empty()) item.tag = tree_->root_tag(item.tag);
    Properties properties = details_.describe(disk, item, path_.substr(path_.rfind('/') + 1));
    properties.emplace_back(kFingerprint, tree_->fingerprint());
    if (response_.is_named(kPrivateLink)) {
      const std::string console = service_.accounts.console_url(http::requested_origin(request_.head));
      properties.emplace_back(kPrivateLink, webdav::xml_text(console + web_address(disk, item.entry)));
    }
    if (space_) {
      properties.emplace_back(kQuotaUsed, std::to_string(space_->used));
      properties.emplace_back(kQuotaAvailable, space_->available ? std::to_string(*space_->available) : std::string(kUnlimited));
    }
    return response_.add(webdav::href_below(base_, "", item.entry.state().is_folder()), properties);
  }

  task<Outcome<>> add_child(const Details& details, const objects::SyncDisk& disk, const objects::SyncEntry& item,
                            const std::string& name) {
    return response_.add(webdav::href_below(base_, name, item.entry.state().is_folder()), details.describe(disk, item, name));
  }

  task<Outcome<>> add_mounts() {
    for (const Mount& mount : tree_->mounts) {
      std::size_t attempt = 0;
      while (taken_.contains(mount.name_at(attempt))) ++attempt;
      Details details(service_, query_);
      CO_CHECK(co_await details.load_mount(request_, *mount.disk));
      CO_CHECK(co_await add_child(details, *mount.disk, mount.disk->top, mount.name_at(attempt)));
    }
    co_return Outcome<>();
  }

  const Service& service_;
  Request& request_;
  const webdav::PropertyQuery& query_;
  Multistatus response_;
  Details details_;
  const std::string path_, base_;
  const bool with_children_;
  TreePtr tree_;
  Place place_;
  std::optional<objects::Space> space_;
  bool has_subject_ = false;
  std::set<std::string> taken_;  // names in the home's root that a mount might want
};

}  // namespace

task<Outcome<>> list_path(const Service& service, Request& request, std::string path) {
  // As in Nextcloud, a missing Depth is 1.
  const std::string* const sent = request.head.find("depth");
  CO_TRY(const webdav::Depth depth, webdav::parse_depth(sent != nullptr ? *sent : "1"));
  if (depth == webdav::Depth::infinity) co_return Failure(webdav::kInfiniteDepth);
  CO_TRY(const webdav::PropertyQuery query, co_await read_property_query(request));
  Listing listing(service, request, query, std::move(path), depth == webdav::Depth::one);
  co_return co_await listing.run();
}

}  // namespace gabion::gateway::nextcloud
