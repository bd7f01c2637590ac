// WebDavHandler serves WebDAV (RFC 4918, classes 1 and 2) for disks, below /_dav/ on the S3 port. Thread-safe. Everything that it
// is given must outlive it.
#pragma once

#include <functional>
#include <string_view>
#include <utility>

#include "gateway/http/router.h"
#include "gateway/webdav/authenticator.h"
#include "gateway/webdav/methods.h"
#include "gateway/webdav/webdav_metrics.h"

namespace gabion::gateway::webdav {

class WebDavHandler final : public http::Route {
 public:
  using HostTest = std::function<bool(std::string_view host)>;

  // `names_bucket`: whether the host is an S3 bucket or website.
  WebDavHandler(Service service, Authenticator& authenticator, WebDavMetrics& metrics, HostTest names_bucket)
      : service_(service), metrics_(metrics), names_bucket_(std::move(names_bucket)), authenticator_(authenticator) {}

  Match match(const http::RequestHead& head) const override;
  task<void> handle(http::Exchange& connection) override;

 private:
  task<Outcome<>> serve(Request& request);

  const Service service_;
  WebDavMetrics& metrics_;
  const HostTest names_bucket_;
  Authenticator& authenticator_;
};

}  // namespace gabion::gateway::webdav
