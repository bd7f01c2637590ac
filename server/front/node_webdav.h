// Assembles this gateway's WebDAV API and its dialect for Nextcloud's apps. Everything it is given must outlive the services.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "gateway/http/router.h"
#include "gateway/moves/mover.h"
#include "gateway/nextcloud/routes.h"
#include "gateway/objects/layer.h"
#include "gateway/webdav/locks.h"

namespace gabion::backup {
class Backups;
}

namespace gabion::serve {

class Services;
class Storage;

// Every gateway reads the locks, also one that serves no WebDAV.
std::unique_ptr<gateway::webdav::LockPages> open_lock_pages(Storage& storage);

struct WebDavNeeds {
  Storage& storage;
  const gateway::objects::Layer& layer;
  gateway::webdav::Locks& locks;
  gateway::moves::Mover& mover;
  const gateway::iam::api::Backend& accounts;
  gateway::favorites::Store& favorites;
  gateway::links::Links& links;
  backup::Backups& backups;
  std::function<bool(std::string_view host)> names_bucket;  // true if the host is an S3 bucket or website
};
void add_webdav(const WebDavNeeds& needs, Services& services, gateway::http::Router& router);

}  // namespace gabion::serve
