// Serves the files of the web application. Thread-safe.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "gateway/console/bundle.h"
#include "gateway/http/router.h"

namespace gabion::gateway::console {

// The Content-Security-Policy of a page that loads users' files from `content_source`, and nothing else from elsewhere.
std::string page_policy(std::string_view content_source);

// Responds with the file at `path` of the bundle, or with 404 or 405.
task<void> send_file(http::Exchange& exchange, Bundle bundle, std::string_view path, std::string policy);

// The HTML of a share link's page. LinkAssets serves what it loads.
std::string link_page(Bundle bundle);

// Serves /_s/assets/ on the S3 port, so that a proxy which passes only /_s/ serves share links completely.
class LinkAssets final : public http::Route {
 public:
  LinkAssets(Bundle bundle, std::function<bool(std::string_view host)> names_bucket)
      : bundle_(bundle), names_bucket_(std::move(names_bucket)) {}

  Match match(const http::RequestHead& head) const override;
  task<void> handle(http::Exchange& exchange) override;

 private:
  const Bundle bundle_;
  const std::function<bool(std::string_view host)> names_bucket_;
};

}  // namespace gabion::gateway::console
