#include <fmt/format.h>

#include <cstdlib>
#include <initializer_list>

#include "client/s3/http_client.h"
#include "client/s3/retry.h"
#include "common/disk/disk.h"
#include "common/encoding.h"
#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "maintenance/backup/repository/target.h"

namespace gabion::repository {
namespace {

// The first of these variables that has a value.
std::string first_variable(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const char* value = std::getenv(name);
    if (value != nullptr && !strip(value).empty()) return std::string(strip(value));
  }
  return {};
}

// Removes the text up to the first slash from `rest`, and the slash.
std::string_view take_segment(std::string_view& rest) {
  const std::string_view segment = rest.substr(0, rest.find('/'));
  rest.remove_prefix(std::min(rest.size(), segment.size() + 1));
  return segment;
}

Result<void> add_credentials(Location& location) {
  location.region = first_variable({"AWS_REGION", "AWS_DEFAULT_REGION"});
  location.access_key = first_variable({"AWS_ACCESS_KEY_ID"});
  location.secret_key = first_variable({"AWS_SECRET_ACCESS_KEY"});
  location.session_token = first_variable({"AWS_SESSION_TOKEN"});
  if (location.access_key.empty() || location.secret_key.empty()) {
    return Error(Errc::invalid, "a repository in a bucket needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }
  if (const std::string bundle = first_variable({"AWS_CA_BUNDLE"}); !bundle.empty()) {
    TRY(location.ca_text, read_text_file(bundle, 4 * MiB));
  }
  return {};
}

}  // namespace

Result<Location> parse_location(std::string_view text) {
  constexpr std::string_view kForms = "write a directory, https://HOST/BUCKET[/PREFIX] or s3://BUCKET[/PREFIX]";
  text = strip(text);
  const std::size_t separator = text.find("://");
  const bool is_url = separator != std::string_view::npos && text.find('/') > separator;
  const std::string scheme = is_url ? to_lower(text.substr(0, separator)) : "file";
  std::string_view rest = is_url ? text.substr(separator + 3) : text;
  Location location;
  if (scheme == "file") {
    if (rest.empty()) return Error(Errc::invalid, fmt::format("the location is empty: {}", kForms));
    location.directory = rest;
    return location;
  }
  if (scheme == "s3") {
    location.endpoint = first_variable({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
    if (location.endpoint.empty()) {
      return Error(Errc::invalid, "s3:// names no server: set AWS_ENDPOINT_URL, or write https://HOST/BUCKET[/PREFIX]");
    }
  } else if (scheme == "http" || scheme == "https") {
    const std::string_view host = take_segment(rest);
    if (host.find('@') != std::string_view::npos) {
      return Error(Errc::invalid, "the URL must not contain credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
    if (host.empty()) return Error(Errc::invalid, fmt::format("the URL names no host: {}", kForms));
    location.endpoint = fmt::format("{}://{}", scheme, host);
  } else {
    return Error(Errc::invalid, fmt::format("{}:// is not supported: {}", scheme, kForms));
  }
  location.bucket = take_segment(rest);
  if (location.bucket.empty()) return Error(Errc::invalid, fmt::format("the URL names no bucket: {}", kForms));
  location.prefix = scheme == "s3" ? std::string(rest) : percent_decode(rest, Plus::literal).value_or(std::string(rest));
  TRY_OK(add_credentials(location));
  return location;
}

Result<std::shared_ptr<Target>> open_target(const Location& location, Clock& clock, Executor blocking) {
  if (!location.directory.empty()) {
    if (location.as_of != 0) return Error(Errc::invalid, "--as-of needs a repository in a versioned bucket");
    TRY(auto disk, PosixDisk::open_root(location.directory));
    return directory_target(std::move(disk), std::move(blocking));
  }
  s3client::Settings settings;
  settings.url = location.endpoint;
  settings.region = location.region;
  settings.access_key = location.access_key;
  settings.secret_key = location.secret_key;
  settings.session_token = location.session_token;
  settings.ca_text = location.ca_text;
  TRY(auto client, s3client::HttpClient::make(clock, std::move(settings)));
  S3Place place;
  place.bucket = location.bucket;
  place.prefix = location.prefix;
  place.as_of = location.as_of;
  return s3_target(s3client::with_retries(std::move(client), clock), std::move(place), clock, std::move(blocking));
}

}  // namespace gabion::repository
