#include "maintenance/remotes/probe.h"

#include <fmt/format.h>

#include "client/s3/answers.h"
#include "client/s3/endpoint.h"
#include "common/text.h"

namespace gabion::remotes {
namespace {

// An answer that says nothing about the place, and so must not end an alarm.
template <class T>
Result<void> check_answered(const Result<T>& result) {
  if (result) return {};
  const Error& error = result.error();
  const std::string_view code = s3client::error_code(error);
  const bool is_locked_out =
      code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch" || code == "ExpiredToken" || code == "RequestTimeTooSkewed";
  if (!s3client::is_refusal(error) || s3client::retry_helps(error) || is_locked_out) return error;
  return {};
}

task<Result<s3client::Listing>> list_first(s3client::Client& client, std::string bucket, std::string prefix) {
  s3client::ListOptions options;
  options.prefix = std::move(prefix);
  options.limit = 1;
  return client.list_objects(std::move(bucket), std::move(options));
}

task<Result<void>> identify_server(s3client::Client& client, const Place& place, const std::string& own, Findings& out) {
  s3client::Request request(place.bucket.empty() ? "GET" : "HEAD", s3client::ObjectName(place.bucket, {}));
  request.headers["x-gabion-identify"] = "true";
  const auto answer = co_await client.call(std::move(request));
  if (!answer) co_return check_answered(answer);
  out.set_cluster(std::string(answer->header("x-gabion-cluster").substr(0, own.size())));
  if (own.empty() || out.cluster() != own) co_return Result<void>();
  if (place.is_exclusive()) {
    out.add_hazards("the remote is this cluster itself, so the data would be lost with it: use another server");
  } else if (place.purpose == Purpose::replica) {
    out.add_notes("the remote is this cluster itself, so replicas there would be lost with it");
  } else if (answer->header("x-gabion-tenant") == place.tenant) {
    out.add_hazards("the remote is this cluster itself, so the tenant's buckets would be imported into themselves");
  }
  co_return Result<void>();
}

task<Result<bool>> has_expiry_rule(s3client::Client& client, const Place& place) {
  s3client::Request request("GET", s3client::ObjectName(place.bucket, {}));
  request.query["lifecycle"];
  const auto answer = co_await client.call(std::move(request));
  CO_CHECK(check_answered(answer));
  co_return answer&& s3client::expires_or_archives(answer->body, place.prefix);
}

// Reads one byte of the stored data. Returns whether it expires, which shows a rule that the credentials may not read.
task<Result<bool>> read_sample(s3client::Client& client, const Place& place, Findings& out) {
  CO_TRY(const auto page,
         co_await list_first(client, place.bucket, place.prefix + (place.purpose == Purpose::backup ? "packs/" : "")));
  if (page.entries.empty() || page.entries.front().size == 0) co_return false;
  const auto sample = co_await client.get(s3client::ObjectName(place.bucket, page.entries.front().key), s3client::Range{0, 1});
  if (sample) co_return !(*sample)->answer.header("x-amz-expiration").empty();
  CO_CHECK(check_answered(sample));
  if (s3client::error_code(sample.error()) == "InvalidObjectState") {
    out.add_hazards("objects there are in an archive class and cannot be read: restore them at the provider into another class");
  }
  co_return false;
}

}  // namespace

task<Result<Findings>> probe_place(s3client::Client& client, const Place& place, std::string own_cluster) {
  Findings out;
  CO_CHECK(co_await identify_server(client, place, own_cluster, out));
  if (place.purpose == Purpose::import || place.bucket.empty()) co_return out;
  CO_TRY(const bool has_rule, co_await has_expiry_rule(client, place));
  if (!place.is_exclusive()) {
    if (has_rule) out.add_notes("a lifecycle rule there deletes or archives replicas, and they are not sent again");
    co_return out;
  }
  CO_TRY(const bool expires, co_await read_sample(client, place, out));
  if (has_rule || expires) out.add_hazards("a lifecycle rule there deletes or archives data that is needed: remove that rule");
  co_return out;
}

bool is_same_server(const s3client::Settings& one, const s3client::Settings& other) {
  const auto address = [](const std::string& url) {
    const auto endpoint = bench::parse_endpoint(url);
    if (!endpoint) return url;
    std::string host = to_lower(endpoint->host);
    if (host.starts_with(s3client::kBucketInHost)) host.erase(0, s3client::kBucketInHost.size());
    host.erase(0, host.find('=') + 1);  // see bucket_of_url()
    return fmt::format("{}:{}", host == "localhost" || host == "::1" ? "127.0.0.1" : host,
                       endpoint->port == "80" ? "443" : endpoint->port);
  };
  return address(one.url) == address(other.url);
}

bool would_overlap(const Place& one, const Place& other) {
  if (one.remote.empty() || other.remote.empty() || one.name == other.name) return false;
  if (!one.is_exclusive()) return other.is_exclusive() && would_overlap(other, one);
  const bool shares_bucket = equals_ignoring_case(one.bucket, other.bucket);
  // A tenant chooses the keys that it replicates, so no prefix is safe from it.
  if (other.purpose == Purpose::replica) return shares_bucket && other.is_active;
  if (!one.needs_owner) return false;
  // An import would copy back what the cluster stores there, which the cluster would then store there again.
  if (other.purpose == Purpose::import) return shares_bucket || other.bucket.empty();
  return shares_bucket && other.needs_owner && (one.prefix.starts_with(other.prefix) || other.prefix.starts_with(one.prefix));
}

task<Result<bool>> reaches(const Connection& visitor, const Connection& resident, const Place& place) {
  const bool has_same_address = is_same_server(visitor.settings, resident.settings);
  if (has_same_address && visitor.settings.access_key == resident.settings.access_key) co_return true;
  const auto seen = co_await list_first(*visitor.client, place.bucket, place.prefix);
  CO_CHECK(check_answered(seen));
  if (!seen) co_return has_same_address&& seen.error().code != Errc::not_found;
  if (seen->entries.empty() && !has_same_address) co_return false;
  if (!seen->entries.empty() && place.purpose == Purpose::tier) co_return true;  // its folder has a random name
  const auto stored = co_await list_first(*resident.client, place.bucket, place.prefix);
  CO_CHECK(check_answered(stored));
  if (!stored) co_return has_same_address;
  if (seen->entries.empty() || stored->entries.empty()) co_return seen->entries.empty() == stored->entries.empty();
  const s3client::Listed &ours = seen->entries.front(), &theirs = stored->entries.front();
  co_return ours.key == theirs.key&& ours.etag == theirs.etag&& ours.modified == theirs.modified;
}

}  // namespace gabion::remotes
