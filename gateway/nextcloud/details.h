// Details adds what is not stored with a file to its properties: whether it is a favorite, has a thumbnail, has a link or may get
// one. It reads nothing for each entry. It belongs to the request's task, and what it is given must outlive it.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "gateway/nextcloud/properties.h"
#include "gateway/nextcloud/routes.h"
#include "gateway/webdav/bodies.h"

namespace gabion::gateway::nextcloud {

class Details {
 public:
  Details(const Service& service, const webdav::PropertyQuery& query) : service_(service), query_(query) {}

  // For the entries of the disk that the call has open.
  task<Outcome<>> load(const objects::Call& call);
  // For the entry of a mount in the root.
  task<Outcome<>> load_mount(const objects::Call& outer, const objects::SyncDisk& disk);

  // As properties_of().
  Properties describe(const objects::SyncDisk& disk, const objects::SyncEntry& item, std::string_view name) const;

 private:
  bool is_named(std::string_view local) const;

  const Service& service_;
  const webdav::PropertyQuery& query_;
  std::set<std::string> favorites_, linked_;  // node ids
  bool may_link_ = false;
};

}  // namespace gabion::gateway::nextcloud
