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

// Spares the transport a copy of a large body.
Source source_of(Bytes bytes) {
  const auto give = [](Bytes piece) -> task<Result<Bytes>> { co_return piece; };
  return [give, rest = std::make_shared<Bytes>(std::move(bytes))] { return give(std::exchange(*rest, Bytes())); };
}

}  // namespace

Result<std::shared_ptr<Client>> HttpClient::make(Clock& clock, Settings settings, std::shared_ptr<curl::Transport> transport) {
  TRY(const bench::Endpoint endpoint, bench::parse_endpoint(settings.url));
  if (endpoint.path.size() > 1 || endpoint.authority.find_first_of("@?# \t\r\n") != std::string::npos) {
    return Error(Errc::invalid, "the URL of an S3 server is http[s]://HOST[:PORT], without a user, a bucket or a path");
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
  out->origin_ = (endpoint.secure ? "https://" : "http://") + endpoint.authority;
  return std::shared_ptr<Client>(out);
}

HttpClient::HttpClient(Clock& clock, Settings settings, std::shared_ptr<curl::Transport> transport)
    : clock_(clock), settings_(std::move(settings)), transport_(std::move(transport)) {}

std::string HttpClient::region_of(const std::string& bucket) const {
  const std::lock_guard lock(mutex_);
  const auto found = regions_.find(bucket);
  return found == regions_.end() ? settings_.region : found->second;
}

curl::Request HttpClient::sign(const Request& request, const std::string& region) const {
  std::string path = "/" + percent_encode(request.object.bucket, Slash::encode);
  if (!request.object.key.empty()) path += "/" + percent_encode(request.object.key, Slash::keep);
  const std::string query = canonical_query(request);
  curl::Request out;
  out.method = request.method;
  out.url = origin_ + path + (query.empty() ? "" : "?") + query;
  out.stopping = request.stopping;
  out.headers.push_back({"Host", authority_});

  std::string lines;
  bench::Signer signer({settings_.access_key, settings_.secret_key, region, settings_.session_token});
  signer.sign(lines, {request.method, authority_, path, query, &request.headers}, bench::kUnsignedPayload, clock_.wall());
  for (const std::string_view line : split(lines, '\n')) {
    const std::size_t colon = line.find(": ");
    if (colon == std::string_view::npos) continue;
    out.headers.push_back({std::string(line.substr(0, colon)), std::string(line.substr(colon + 2, line.size() - colon - 3))});
  }
  if (request.body.size != 0) {
    out.source = request.body.source ? request.body.source : source_of(request.body.bytes);
    out.source_length = request.body.size;
  }
  return out;
}

task<Result<std::unique_ptr<Download>>> HttpClient::send(Request request) {
  const ObjectName& object = request.object;
  for (const auto& [name, value] : request.headers) {
    if (!has_line_break(name) && !has_line_break(value)) continue;
    co_return Error(Errc::invalid, fmt::format("the header {} has a line break", percent_encode(name, Slash::keep)));
  }
  if (!request.body.bytes.empty() && !request.headers.contains("content-md5")) {
    std::string digest = co_await content_md5(request.body.bytes);
    request.headers["content-md5"] = std::move(digest);
  }
  for (bool is_first = true;; is_first = false) {
    const std::string region = region_of(object.bucket);
    CO_TRY(auto stream, co_await transport_->open(sign(request, region)));
    std::unique_ptr<Download> download = std::make_unique<HttpDownload>(std::move(stream));
    Answer& answer = download->answer;
    if (answer.status / 100 == 2) co_return download;
    if (auto body = co_await read_all(*download, kRefusalBytesMax)) answer.body = *std::move(body);
    const std::string what = fmt::format("{} {}/{}{}{}", request.method, origin_, percent_encode(object.bucket, Slash::encode),
                                         object.key.empty() ? "" : "/", percent_encode(object.key, Slash::keep));
    const Refusal refusal = parse_refusal(answer, what);
    if (!is_first || answer.status != 400 || refusal.region.empty() || refusal.region == region) co_return refusal.error;
    {
      const std::lock_guard lock(mutex_);
      if (regions_.size() == kRegionsMax) regions_.clear();
      regions_[object.bucket] = refusal.region;
    }
    // A stream cannot be read again, but the caller's next attempt will be signed for the right region.
    if (request.body.source) co_return Error(Errc::unavailable, refusal.error.message);
  }
}

}  // namespace gabion::s3client
