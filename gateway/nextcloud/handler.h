// Handler serves disks to Nextcloud's apps, below /_nc/ on the S3 port. Thread-safe. Everything that it is given must outlive it.
#pragma once

#include <functional>
#include <string_view>
#include <utility>

#include "gateway/http/router.h"
#include "gateway/nextcloud/routes.h"
#include "gateway/webdav/authenticator.h"
#include "gateway/webdav/webdav_metrics.h"

namespace gabion::gateway::nextcloud {

class Handler final : public http::Route {
 public:
  using HostTest = std::function<bool(std::string_view host)>;

  // `names_bucket`: whether the host is an S3 bucket or website.
  Handler(const Service& service, webdav::Authenticator& authenticator, webdav::WebDavMetrics& metrics, HostTest names_bucket)
      : service_(service), authenticator_(authenticator), metrics_(metrics), names_bucket_(std::move(names_bucket)) {}

  Match match(const http::RequestHead& head) const override;
  task<void> handle(http::Exchange& connection) override;

 private:
  task<Outcome<>> serve(Request& request);

  const Service service_;
  webdav::Authenticator& authenticator_;
  webdav::WebDavMetrics& metrics_;
  const HostTest names_bucket_;
};

}  // namespace gabion::gateway::nextcloud
