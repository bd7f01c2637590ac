// Request is one request of a Nextcloud app. It lives on the request's task.
#pragma once

#include <memory>
#include <string>

#include "gateway/nextcloud/address.h"
#include "gateway/objects/sync_view.h"
#include "gateway/webdav/request.h"

namespace gabion::gateway::nextcloud {

struct Route;

// What the app sends as its password: a device's access key and secret in one.
std::string app_password(std::string_view access_key, std::string_view secret);

class Request final : public webdav::Request {
 public:
  explicit Request(http::Exchange& connection) : webdav::Request(connection) {}

  objects::Summary summary() const override;
  task<void> write_error(const Failure& error) override;
  // With an app password, the user name does not count.
  std::optional<webdav::BasicCredentials> credentials() const override;
  void announce(const metadata::Version& version) override;

  // Whether the desktop app's sync engine has sent it. Its extension for the Finder has the same User-Agent.
  bool is_from_sync_engine() const;

  const Route* route = nullptr;  // nullptr: there is none for it
  Segments arguments;            // see match_segments()
  int ocs_version = 0;           // 1 or 2 below "ocs/", where errors have that format
  // The disk of the file or folder that announce() describes. Without one it does nothing.
  std::shared_ptr<const objects::SyncDisk> announced;
};

}  // namespace gabion::gateway::nextcloud
