#include "client/s3/http_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/post.hpp>

#include "client/s3/answers.h"
#include "client/s3/endpoint.h"
#include "client/s3/signer.h"
#include "common/crypto/digest.h"
#include "common/curl/client.h"
#include "common/encoding.h"
#include "common/text.h"
#include "common/use_task.h"

namespace gabion::s3client {
namespace {

constexpr std::size_t kRefusalBytesMax = 64 * KiB;
constexpr std::size_t kHashedAtOnce = MiB;
constexpr std::size_t kRegionsMax = 10'000;
constexpr std::size_t kCredentialBytesMax = 16 * KiB;

class HttpDownload final : public Download {
 public:
  explicit HttpDownload(std::unique_ptr<curl::ResponseStream> stream) : stream_(std::move(stream)) {
    answer.status = stream_->head().status;
    for (const curl::Header& header : stream_->head().headers) {
      const auto [place, is_first] = answer.headers.emplace(header.name, header.value);
      if (!is_first) place->second.append(",").append(header.value);
    }
  }
  task<Result<Bytes>> next() override { return stream_->read(); }

 private:
  const std::unique_ptr<curl::ResponseStream> stream_;
};

bool has_line_break(std::string_view text) { return text.find_first_of(std::string_view("\r\n\0", 3)) != std::string_view::npos; }

Result<void> check_credential(std::string_view name, std::string_view value, bool needed) {
  if (value.empty() && needed) return Error(Errc::invalid, fmt::format("the {} is missing", name));
  if (value.size() <= kCredentialBytesMax && !has_line_break(value)) return {};
  return Error(Errc::invalid, fmt::format("the {} has a line break, or is longer than 16 KiB", name));
}

// Other tasks of the thread run meanwhile.
task<std::string> content_md5(Bytes bytes) {
  Digest digest(DigestKind::md5);
  for (std::size_t at = 0; at < bytes.size(); at += kHashedAtOnce) {
    if (at != 0) co_await asio::post(co_await asio::this_coro::executor, use_task);
    digest.update(bytes.view().subspan(at, std::min(kHashedAtOnce, bytes.size() - at)));
  }
  co_return base64_encode(as_bytes(digest.finish()));
}

std::string canonical_query(const Request& request) {
  Fields encoded;
  for (const auto& [name, value] : request.query)
    encoded[percent_encode(name, Slash::encode)] = percent_encode(value, Slash::encode);
  if (!request.object.version.empty()) encoded["versionId"] = percent_encode(request.object.version, Slash::encode);
  std::string out;
  for (const auto& [name, value] : encoded) out.append(out.empty() ? "" : "&").append(name).append("=").append(value);
  return out;
}

// A tenant chooses the bucket that it replicates to, and must not choose the host with it.
bool fits_host(std::string_view bucket) {
  return bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == std::string_view::npos;
}

// The codes of Alibaba OSS and Tencent COS.
bool wants_bucket_in_host(const Error& refusal) {
  return error_code(refusal) == "SecondLevelDomainForbidden" || error_code(refusal) == "PathStyleDomainForbidden";
}

// As opposed to a proxy in front of it. Garage sends no document for a bucket without lifecycle or CORS rules.
bool is_from_provider(const Request& request, const Answer& answer, const Error& refusal) {
  const bool asks_for_rules = request.method == "GET" && (request.query.contains("lifecycle") || request.query.contains("cors"));
  if (asks_for_rules && answer.body.empty()) return true;
  return !error_code(refusal).empty() || answer.headers.contains("x-amz-request-id");
}

// A proxy that unpacks gzip for clients that do not ask for it makes the ETag weak.
bool was_unpacked(const Request& request, const Answer& answer) {
  const bool is_read = request.method == "GET" || request.method == "HEAD";
  return is_read && answer.header("etag").starts_with("W/") && answer.header("content-encoding").empty();
}

// The head of an answer to GET. Its transfer has ended.
class HeadOnly final : public Download {
 public:
  explicit HeadOnly(Answer head) { answer = std::move(head); }
  task<Result<Bytes>> next() override { co_return Bytes(); }
};

// Spares the transport a copy of a large body.
Source source_of(Bytes bytes) {
  const auto give = [](Bytes piece) -> task<Result<Bytes>> { co_return piece; };
  return [give, rest = std::make_shared<Bytes>(std::move(bytes))] { return give(std::exchange(*rest, Bytes())); };
}

}  // namespace

std::string bucket_of_url(std::string_view url) {
  const auto endpoint = bench::parse_endpoint(url);
  const std::size_t equals = endpoint ? endpoint->authority.find('=') : std::string::npos;
  return equals == std::string::npos ? std::string() : endpoint->authority.substr(0, equals);
}

std::string url_of_bucket(std::string_view url, std::string_view bucket) {
  const std::size_t host = url.find("//") + 2;
  return fmt::format("{}{}={}", url.substr(0, host), bucket, url.substr(host));
}

Result<std::shared_ptr<Client>> HttpClient::make(Clock& clock, Settings settings, std::shared_ptr<curl::Transport> transport) {
  TRY(bench::Endpoint endpoint, bench::parse_endpoint(settings.url));
  const bool in_host = endpoint.authority.starts_with(kBucketInHost);
  if (in_host) endpoint.authority.erase(0, kBucketInHost.size());
  const std::string only_bucket = in_host ? std::string() : bucket_of_url(settings.url);
  if (!only_bucket.empty()) endpoint.authority.erase(0, only_bucket.size() + 1);
  if (endpoint.path.size() > 1 || endpoint.authority.empty() || !fits_host(only_bucket) ||
      endpoint.authority.find_first_of("{}@?#= \t\r\n") != std::string::npos) {
    return Error(Errc::invalid,
                 "the URL of an S3 server is http[s]://HOST[:PORT] or http[s]://{bucket}.HOST[:PORT], without a user or a path. "
                 "That of a bucket behind its own domain is http[s]://BUCKET=HOST[:PORT]");
  }
  if (settings.region.empty()) settings.region = "us-east-1";
  if (!is_region(settings.region)) return Error(Errc::invalid, "a region has at most 64 letters, digits and hyphens");
  TRY_OK(check_credential("access key", settings.access_key, true));
  TRY_OK(check_credential("secret key", settings.secret_key, true));
  TRY_OK(check_credential("session token", settings.session_token, false));
  if (!transport) {
    curl::Options options;
    options.ca_text = settings.ca_text;
    TRY_OK(curl::check(options));
    transport = std::make_shared<curl::Client>(clock, std::move(options));
  }
  const std::shared_ptr<HttpClient> out(new HttpClient(clock, std::move(settings), std::move(transport)));
  out->authority_ = endpoint.authority;
  out->scheme_ = endpoint.secure ? "https://" : "http://";
  out->only_bucket_ = only_bucket;
  out->bucket_in_host_ = in_host || !only_bucket.empty();
  return std::shared_ptr<Client>(out);
}

HttpClient::HttpClient(Clock& clock, Settings settings, std::shared_ptr<curl::Transport> transport)
    : clock_(clock), settings_(std::move(settings)), transport_(std::move(transport)) {}

std::string HttpClient::region_of(const std::string& bucket) const {
  const std::lock_guard lock(mutex_);
  const auto found = regions_.find(bucket);
  return found == regions_.end() ? settings_.region : found->second;
}

curl::Request HttpClient::sign(const Request& request, const std::string& region, bool in_host, bool takes_gzip) const {
  const std::string host = in_host && only_bucket_.empty() ? request.object.bucket + "." + authority_ : authority_;
  std::string path = in_host ? "/" : "/" + percent_encode(request.object.bucket, Slash::encode);
  if (!request.object.key.empty()) path += (in_host ? "" : "/") + percent_encode(request.object.key, Slash::keep);
  const std::string query = canonical_query(request);
  curl::Request out;
  out.method = request.method;
  out.url = scheme_ + host + path + (query.empty() ? "" : "?") + query;
  out.stopping = request.stopping;
  out.on_sent = request.on_sent;
  out.headers.push_back({"Host", host});

  std::string lines;
  bench::Signer signer({settings_.access_key, settings_.secret_key, region, settings_.session_token});
  const std::string payload(request.signs_empty_body ? hex_encode(as_bytes(sha256({}))) : bench::kUnsignedPayload);
  signer.sign(lines, {request.method, host, path, query, &request.headers}, payload, clock_.wall());
  for (const std::string_view line : split(lines, '\n')) {
    const std::size_t colon = line.find(": ");
    if (colon == std::string_view::npos) continue;
    out.headers.push_back({std::string(line.substr(0, colon)), std::string(line.substr(colon + 2, line.size() - colon - 3))});
  }
  // Not signed, because proxies change it. Without it, some ask for gzip themselves and unpack an object that is stored so.
  out.headers.push_back({"Accept-Encoding", takes_gzip ? "gzip" : "identity"});
  if (request.body.size != 0) {
    out.source = request.body.source ? request.body.source : source_of(request.body.bytes);
    out.source_length = request.body.size;
  }
  return out;
}

task<Result<std::unique_ptr<Download>>> HttpClient::send(Request request) {
  const ObjectName& object = request.object;
  if (!only_bucket_.empty() && object.bucket != only_bucket_) {
    // As a server refuses a key that is limited to one bucket.
    co_return Error(Errc::denied, fmt::format("{} stands for the bucket {}, and reaches no other", authority_, only_bucket_),
                    Cause{.status = 403, .reason = "AccessDenied"});
  }
  for (const auto& [name, value] : request.headers) {
    if (!has_line_break(name) && !has_line_break(value)) continue;
    co_return Error(Errc::invalid, fmt::format("the header {} has a line break", percent_encode(name, Slash::keep)));
  }
  if (!request.body.bytes.empty() && !request.headers.contains("content-md5")) {
    std::string digest = co_await content_md5(request.body.bytes);
    request.headers["content-md5"] = std::move(digest);
  }
  bool takes_gzip = false;
  // The addressing, the region and the encoding may each be corrected once.
  for (int corrections = 0;; ++corrections) {
    const std::string region = region_of(object.bucket);
    const bool in_host = bucket_in_host_ && !object.bucket.empty();
    if (in_host && !fits_host(object.bucket)) {
      co_return Error(Errc::invalid, "the bucket's name is part of the host name, so it has only a-z, 0-9, '-' and '.'");
    }
    CO_TRY(auto stream, co_await transport_->open(sign(request, region, in_host, takes_gzip)));
    std::unique_ptr<Download> download = std::make_unique<HttpDownload>(std::move(stream));
    Answer& answer = download->answer;
    if (answer.status / 100 == 2) {
      if (!object.bucket.empty()) has_succeeded_ = true;
      if (was_unpacked(request, answer) && !std::exchange(takes_gzip, true)) continue;
      co_return download;
    }
    if (auto body = co_await read_all(*download, kRefusalBytesMax)) answer.body = *std::move(body);
    const std::string what =
        fmt::format("{} {}{}/{}{}{}", request.method, scheme_, authority_, percent_encode(object.bucket, Slash::encode),
                    object.key.empty() ? "" : "/", percent_encode(object.key, Slash::keep));
    Refusal refusal = parse_refusal(answer, what);
    const bool is_doubtful = answer.status == 404 && !is_from_provider(request, answer, refusal.error);
    const bool may_want_host = answer.status == 403 && !in_host && !has_succeeded_ && error_code(refusal.error).empty();
    // A caching proxy turns HEAD into GET, which breaks the signature.
    if (request.method == "HEAD" && answer.status == 403 && (!object.key.empty() || has_succeeded_)) {
      Request get = request;
      get.method = "GET";
      if (object.key.empty()) get.query["max-keys"] = "0";
      auto got = co_await send(std::move(get));
      if (got) co_return std::unique_ptr<Download>(new HeadOnly(std::move((*got)->answer)));
      if (got.error().code == Errc::not_found) co_return got.error();
    }
    if (request.method == "HEAD" && (is_doubtful || may_want_host)) {
      const Error cause = co_await explain_head(request, refusal.error);
      if (!in_host && bucket_in_host_ && corrections == 0) continue;
      co_return is_doubtful ? cause : refusal.error;
    }
    if (is_doubtful) {
      co_return Error(Errc::unavailable, fmt::format("a proxy or another server answers instead of S3 (status 404 for {})", what),
                      {.status = 404});
    }
    const bool moves_to_host = !in_host && wants_bucket_in_host(refusal.error);
    const bool changes_region = answer.status == 400 && !refusal.region.empty() && refusal.region != region;
    if (corrections >= 2 || (!moves_to_host && !changes_region)) co_return refusal.error;
    if (moves_to_host) {
      bucket_in_host_ = true;
    } else {
      const std::lock_guard lock(mutex_);
      if (regions_.size() == kRegionsMax) regions_.clear();
      regions_[object.bucket] = refusal.region;
    }
    // A stream cannot be read again, but the caller's next attempt will be right.
    if (request.body.source) co_return refusal.error.as(Errc::unavailable);
  }
}

// The answer to HEAD has no document, so a GET of one byte asks for it.
task<Error> HttpClient::explain_head(Request head, Error refusal) {
  head.method = "GET";
  head.headers["range"] = "bytes=0-0";
  const auto got = co_await send(std::move(head));
  co_return got ? refusal.as(Errc::unavailable) : got.error();
}

}  // namespace gabion::s3client
