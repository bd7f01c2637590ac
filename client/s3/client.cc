#include "client/s3/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "client/s3/answers.h"
#include "common/encoding.h"
#include "common/markup.h"
#include "common/text.h"

namespace gabion::s3client {
namespace {

constexpr std::size_t kAnswerBytesMax = 32 * MiB;
constexpr std::uint64_t kUsualPartBytes = 64 * MiB;
constexpr std::uint64_t kPartsMax = 10'000;
constexpr std::size_t kBucketsMax = 1'000'000;

std::vector<std::uint64_t> equal_parts(std::uint64_t size, std::uint64_t single_max) {
  const std::uint64_t each = std::max(std::clamp<std::uint64_t>(single_max, 5 * MiB, kUsualPartBytes), size / kPartsMax + 1);
  std::vector<std::uint64_t> out(size / each, each);
  if (size % each != 0) out.push_back(size % each);
  return out;
}

// Hands out a body part by part. It outlives the bodies that it gives.
class PartCutter {
 public:
  explicit PartCutter(Body whole) : source_(std::move(whole.source)), rest_(std::move(whole.bytes)) {}

  Body next_part(std::uint64_t size) {
    left_ = size;
    if (!source_) return Body(take());
    return {[this] { return pull(); }, size};
  }

 private:
  Bytes take() {
    const std::size_t length = std::min<std::uint64_t>(left_, rest_.size());
    Bytes piece = rest_.slice(0, length);
    rest_ = rest_.slice(length, rest_.size() - length);
    left_ -= length;
    return piece;
  }
  task<Result<Bytes>> pull() {
    if (left_ != 0 && rest_.empty()) {
      CO_TRY(rest_, co_await source_());
    }
    co_return take();
  }

  const Source source_;
  Bytes rest_;
  std::uint64_t left_ = 0;
};

class AmendingClient final : public Client {
 public:
  AmendingClient(std::shared_ptr<Client> inner, std::function<void(Request&)> amend)
      : inner_(std::move(inner)), amend_(std::move(amend)) {}
  task<Result<std::unique_ptr<Download>>> send(Request request) override {
    amend_(request);
    return inner_->send(std::move(request));
  }

 private:
  const std::shared_ptr<Client> inner_;
  const std::function<void(Request&)> amend_;
};

task<Result<void>> add_md5(Request& request, const PutOptions& options, std::uint64_t offset) {
  if (!options.md5_of || request.body.size == 0 || request.headers.contains("content-md5")) co_return Result<void>();
  const Range range{offset, request.body.size};
  CO_TRY(const std::string digest, co_await options.md5_of(range));
  request.headers["content-md5"] = base64_encode(as_bytes(digest));
  co_return Result<void>();
}

task<Result<ObjectInfo>> finish_upload(Client& client, ObjectName object, std::string upload, Body body, PutOptions options) {
  PartCutter cutter(std::move(body));
  std::string list = "<CompleteMultipartUpload>";
  std::uint64_t offset = 0;
  for (std::size_t i = 0; i < options.parts.size(); ++i) {
    Request part("PUT", object);
    part.query["partNumber"] = std::to_string(i + 1);
    part.query["uploadId"] = upload;
    part.body = cutter.next_part(options.parts[i]);
    if (options.source_of) {
      part.body.reopen = [&options, range = Range{offset, options.parts[i]}] { return options.source_of(range); };
      part.body.source = part.body.reopen();
    }
    CO_CHECK(co_await add_md5(part, options, offset));
    offset += options.parts[i];
    CO_TRY(const Answer answer, co_await client.call(std::move(part)));
    list += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", i + 1, escape_markup(answer.header("etag")));
  }
  Request complete("POST", std::move(object));
  complete.query["uploadId"] = std::move(upload);
  complete.headers = std::move(options.final_headers);
  complete.headers.erase("content-md5");
  complete.body = Body(Bytes::copy_of(list + "</CompleteMultipartUpload>"));
  CO_TRY(const Answer answer, co_await client.call(std::move(complete)));
  CO_TRY(const std::string etag, parse_field(answer.body, "CompleteMultipartUploadResult", "ETag"));
  ObjectInfo out = object_info(answer);
  out.etag = unquoted(etag);
  co_return out;
}

task<Result<ObjectInfo>> put_in_parts(Client& client, ObjectName object, Body body, PutOptions options) {
  const std::uint64_t sum = std::accumulate(options.parts.begin(), options.parts.end(), std::uint64_t{0});
  if (sum != body.size) co_return Error(Errc::invalid, fmt::format("the parts have {} bytes, the object {}", sum, body.size));
  Request create("POST", object);
  create.query["uploads"];
  create.headers = std::move(options.headers);
  CO_TRY(const Answer created, co_await client.call(std::move(create)));
  CO_TRY(const std::string upload, parse_field(created.body, "InitiateMultipartUploadResult", "UploadId"));
  auto stored = co_await finish_upload(client, object, upload, std::move(body), std::move(options));
  if (stored) co_return stored;
  Request abort("DELETE", std::move(object));
  abort.query["uploadId"] = upload;
  co_await client.call(std::move(abort));  // the first error is the one to report
  // Somebody has aborted the upload, or the server has lost it.
  if (error_code(stored.error()) == "NoSuchUpload") co_return stored.error().as(Errc::unavailable);
  co_return stored;
}

task<Result<ObjectInfo>> put_at_once(Client& client, ObjectName object, Body body, PutOptions options) {
  Request request("PUT", std::move(object));
  request.headers = std::move(options.final_headers);
  request.headers.merge(options.headers);
  request.body = std::move(body);
  CO_CHECK(co_await add_md5(request, options, 0));
  CO_TRY(const Answer answer, co_await client.call(std::move(request)));
  co_return object_info(answer);
}

Request listing_request(std::string bucket, const ListOptions& options) {
  Request out("GET", ObjectName(std::move(bucket), {}));
  out.query["encoding-type"] = "url";
  out.query["max-keys"] = std::to_string(options.limit);
  if (!options.prefix.empty()) out.query["prefix"] = options.prefix;
  if (!options.delimiter.empty()) out.query["delimiter"] = options.delimiter;
  return out;
}

// A caller that follows such a listing would never end.
Result<Listing> check_progress(Result<Listing> page, const ListOptions& options) {
  if (!page || !page->truncated || page->next != options.after || page->next_version != options.after_version) return page;
  return Error(Errc::unavailable, "the server's listing does not advance");
}

}  // namespace

Request retention_request(ObjectName object, std::string_view mode, WallMicros until) {
  Request request("PUT", std::move(object));
  request.query["retention"];
  request.body = Body(Bytes::copy_of(
      fmt::format("<Retention><Mode>{}</Mode><RetainUntilDate>{}</RetainUntilDate></Retention>", mode, iso_date(until))));
  return request;
}

std::string_view Answer::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string_view() : found->second;
}

std::shared_ptr<Client> with_stopping(std::shared_ptr<Client> client, std::function<bool()> stopping) {
  auto amend = [stopping = std::move(stopping)](Request& request) { request.stopping = stopping; };
  return std::make_shared<AmendingClient>(std::move(client), std::move(amend));
}

std::shared_ptr<Client> with_on_sent(std::shared_ptr<Client> client, std::function<void(std::size_t)> on_sent) {
  auto amend = [on_sent = std::move(on_sent)](Request& request) { request.on_sent = on_sent; };
  return std::make_shared<AmendingClient>(std::move(client), std::move(amend));
}

ObjectInfo object_info(const Answer& answer) {
  ObjectInfo out;
  out.size = parse_u64(answer.header("content-length")).value_or(0);
  out.etag = unquoted(answer.header("etag"));
  out.version = answer.header("x-amz-version-id");
  out.modified = parse_http_date(answer.header("last-modified")).value_or(0);
  out.headers = answer.headers;
  return out;
}

task<Result<std::string>> read_all(Download& download, std::size_t limit) {
  std::string out;
  while (true) {
    CO_TRY(const Bytes piece, co_await download.next());
    if (piece.empty()) co_return out;
    if (piece.size() > limit - out.size()) {
      co_return Error(Errc::too_large, fmt::format("the server's answer is longer than {}", format_size(limit)));
    }
    out.append(piece.text());
  }
}

task<Result<Answer>> Client::call(Request request) {
  const std::string what = fmt::format("{} {}/{}", request.method, request.object.bucket, request.object.key);
  const bool is_content = request.method == "GET" && !request.object.key.empty();
  CO_TRY(const auto download, co_await send(std::move(request)));
  CO_TRY(std::string body, co_await read_all(*download, kAnswerBytesMax));
  Answer out = std::move(download->answer);
  out.body = std::move(body);
  if (!is_content && is_error_document(out.body)) co_return parse_refusal(out, what).error;
  co_return out;
}

task<Result<ObjectInfo>> Client::put(ObjectName object, Body body, PutOptions options) {
  const std::uint64_t size = body.size;
  if (options.parts.empty() && size > options.single_max) options.parts = equal_parts(size, options.single_max);
  const auto upload = options.parts.empty() ? &put_at_once : &put_in_parts;
  CO_TRY(ObjectInfo out, co_await upload(*this, std::move(object), std::move(body), std::move(options)));
  out.size = size;
  out.modified = 0;
  co_return out;
}

task<Result<std::unique_ptr<Download>>> Client::get(ObjectName object, std::optional<Range> range) {
  const std::string name = object.bucket + "/" + object.key;
  Request request("GET", std::move(object));
  const std::string wanted = range ? fmt::format("{}-{}", range->offset, range->offset + range->length - 1) : std::string();
  if (range) request.headers["range"] = "bytes=" + wanted;
  CO_TRY(auto download, co_await send(std::move(request)));
  if (!range) co_return download;
  const Answer& answer = download->answer;
  const bool is_whole = answer.status == 200 && range->offset == 0 && object_info(answer).size == range->length;
  if (is_whole || answer.header("content-range").starts_with("bytes " + wanted + "/")) co_return download;
  co_return Error(Errc::invalid,
                  fmt::format("the server did not send the bytes {} of {}: it may be shorter than that", wanted, name));
}

task<Result<ObjectInfo>> Client::head(ObjectName object) {
  Request request("HEAD", std::move(object));
  CO_TRY(const Answer answer, co_await call(std::move(request)));
  co_return object_info(answer);
}

task<Result<void>> Client::remove(ObjectName object) {
  Request request("DELETE", std::move(object));
  const auto answer = co_await call(std::move(request));
  if (answer || error_code(answer.error()) == "NoSuchKey" || error_code(answer.error()) == "NoSuchVersion") {
    co_return Result<void>();
  }
  co_return answer.error();
}

task<Result<Listing>> Client::list_objects(std::string bucket, ListOptions options) {
  Request request = listing_request(std::move(bucket), options);
  request.query["list-type"] = "2";
  if (!options.after.empty()) request.query["continuation-token"] = options.after;
  if (options.after.empty() && !options.start_after.empty()) request.query["start-after"] = options.start_after;
  CO_TRY(const Answer answer, co_await call(std::move(request)));
  co_return check_progress(parse_objects(answer.body), options);
}

task<Result<Listing>> Client::list_versions(std::string bucket, ListOptions options) {
  Request request = listing_request(std::move(bucket), options);
  request.query["versions"];
  if (!options.after.empty()) request.query["key-marker"] = options.after;
  if (!options.after_version.empty()) request.query["version-id-marker"] = options.after_version;
  CO_TRY(const Answer answer, co_await call(std::move(request)));
  co_return check_progress(parse_versions(answer.body), options);
}

task<Result<std::vector<ListedBucket>>> Client::list_buckets() {
  std::vector<ListedBucket> out;
  std::string token;
  while (true) {
    Request request("GET", ObjectName());
    if (!token.empty()) request.query["continuation-token"] = token;
    CO_TRY(const Answer answer, co_await call(std::move(request)));
    const std::size_t before = out.size();
    CO_TRY(token, parse_buckets(answer.body, out));
    if (token.empty() || out.size() == before) co_return out;
    if (out.size() > kBucketsMax) co_return Error(Errc::too_large, "the server lists more than a million buckets");
  }
}

}  // namespace gabion::s3client
