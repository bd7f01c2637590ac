#include "gateway/nextcloud/request.h"

#include <fmt/format.h>

#include "gateway/nextcloud/ocs.h"
#include "gateway/nextcloud/properties.h"
#include "gateway/nextcloud/routes.h"
#include "gateway/objects/versions.h"
#include "gateway/webdav/xml.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr std::string_view kAppPasswordStart = "gabion-app-";

// The iOS app holds all requests of an account after a 503, so that is kept for outages.
int app_status(const Failure& error) {
  if (error.code == &s3::kSlowDown) return 429;
  return error.code == &objects::kChangedMeanwhile ? 409 : webdav::status_of(error);
}

}  // namespace

std::string app_password(std::string_view access_key, std::string_view secret) {
  return fmt::format("{}{}-{}", kAppPasswordStart, access_key, secret);
}

objects::Summary Request::summary() const {
  objects::Summary out = webdav::Request::summary();
  if (route == nullptr || route->operation.empty()) return out;
  out.operation = route->operation;
  out.kind = route->kind;
  return out;
}

task<void> Request::write_error(const Failure& error) {
  const int status = app_status(error);
  const std::string message = status == 401 ? "Sign in from the app, or use an app password." : error.message;
  if (status == 401) exchange.set_header("WWW-Authenticate", R"(Basic realm="Gabion", charset="UTF-8")");
  if (ocs_version != 0) {
    co_await respond_ocs_error(*this, status, message);
    co_return;
  }
  // The apps show the message of this document.
  co_await respond_xml(status, fmt::format(R"(<d:error xmlns:d="DAV:" xmlns:s="http://sabredav.org/ns">)"
                                           "<s:exception>{}</s:exception><s:message>{}</s:message></d:error>\n",
                                           error.code->name, webdav::xml_text(message)));
}

std::optional<webdav::BasicCredentials> Request::credentials() const {
  auto sent = webdav::Request::credentials();
  if (!sent || !sent->password.starts_with(kAppPasswordStart)) return sent;
  const std::string both = sent->password.substr(kAppPasswordStart.size());
  const std::size_t dash = both.find('-');
  if (dash == std::string::npos) return sent;
  return webdav::BasicCredentials{both.substr(0, dash), both.substr(dash + 1)};
}

void Request::announce(const metadata::Version& version) {
  if (!announced || version.entry().node().empty()) return;
  exchange.set_header("OC-FileId", stable_id(*announced, version.entry().node()));
  if (version.entry().folder() != 0) return;
  const std::string etag = fmt::format("\"{}\"", objects::etag_text(version));
  exchange.set_header("OC-ETag", etag);
  if (head.method == "MOVE") exchange.set_header("ETag", etag);
  if (const std::string checksum = checksum_of(version); !checksum.empty()) exchange.set_header("OC-Checksum", checksum);
}

bool Request::is_from_sync_engine() const {
  return head.get("user-agent").find("mirall/") != std::string_view::npos && !head.find("ocs-apirequest");
}

}  // namespace gabion::gateway::nextcloud
