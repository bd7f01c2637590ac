// One bucket of an S3 server in memory, which counts what a provider would bill, and fails and lies on request. One thread.
#pragma once

#include <fmt/format.h>

#include <set>

#include "client/s3/client.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {

class FaultyRemote {
 public:
  using Sent = Result<std::unique_ptr<s3client::Download>>;

  explicit FaultyRemote(sim::SimWorld& world) : world_(world) {}

  std::map<std::string, std::string> objects;
  // How often a request fails before or after its effect, and how often a block is acknowledged but dropped or altered.
  unsigned fault_percent = 0;
  bool has_opaque_etags = false, checks_digests = false;
  std::set<std::string> refused;  // keys; the empty one stands for listings
  std::size_t page_size = 1000;

  std::map<std::string, std::uint64_t> requests;  // "LIST", "GET block", "PUT other"
  std::uint64_t block_bytes_sent = 0;

  static bool is_block(const std::string& key) { return !key.empty() && !key.ends_with("/owner") && !key.ends_with("/probe"); }
  std::size_t blocks() const {
    return std::ranges::count_if(objects, [](const auto& each) { return is_block(each.first); });
  }

  task<Sent> send(s3client::Request request) {
    co_await world_.clock().sleep(std::chrono::milliseconds(world_.rng().below(fails() ? 20'000 : 50)));
    if (fails()) co_return Error(Errc::exhausted, "the request is refused", {.reason = "SlowDown"});
    Sent sent = apply(request);
    co_await world_.clock().sleep(std::chrono::milliseconds(world_.rng().below(50)));
    if (fails()) co_return Error(Errc::unavailable, "the answer is lost");
    co_return sent;
  }

 private:
  struct Reply final : s3client::Download {
    Bytes body;
    task<Result<Bytes>> next() override { co_return std::exchange(body, Bytes()); }
  };

  bool fails() { return world_.rng().below(100) < fault_percent; }

  std::string etag_of(std::string_view content) const {
    return hex_encode(as_bytes(md5(as_bytes(content)))) + (has_opaque_etags ? "-kms" : "");
  }

  std::string listing(s3client::Fields query) const {
    std::size_t left = std::min<std::size_t>(page_size, parse_u64(query["max-keys"]).value());
    auto at = objects.upper_bound(std::max({query["prefix"], query["start-after"], query["continuation-token"]}));
    const auto has_more = [&] { return at != objects.end() && at->first.starts_with(query["prefix"]); };
    std::string entries, last;
    for (; has_more() && left != 0; ++at, --left) {
      last = at->first;
      entries += fmt::format("<Contents><Key>{}</Key><Size>{}</Size><ETag>{}</ETag><LastModified>{}</LastModified></Contents>",
                             last, at->second.size(), etag_of(at->second), iso_date(1'000'000));
    }
    return fmt::format(
        "<ListBucketResult><IsTruncated>{}</IsTruncated><NextContinuationToken>{}</NextContinuationToken>{}"
        "</ListBucketResult>",
        has_more(), last, entries);
  }

  Sent apply(const s3client::Request& request) {
    const std::string& key = request.object.key;
    auto reply = std::make_unique<Reply>();
    reply->answer.status = 200;
    const bool lists = request.query.contains("list-type");
    ++requests[lists ? "LIST" : request.method + (is_block(key) ? " block" : " other")];
    if (refused.contains(key)) return Error(Errc::denied, "refused", {.status = 403, .reason = "AccessDenied"});
    if (key.empty()) {
      if (lists) reply->body = Bytes::copy_of(listing(request.query));
    } else if (request.method == "PUT") {
      const auto digest = request.headers.find("content-md5");
      if (checks_digests && digest != request.headers.end() &&
          digest->second != base64_encode(as_bytes(md5(request.body.bytes.view())))) {
        return Error(Errc::invalid, "refused", {.status = 400, .reason = "BadDigest"});
      }
      reply->answer.headers["etag"] = etag_of(request.body.bytes.text());
      objects[key] = request.body.bytes.text();
      if (is_block(key) && fails()) objects[key].back() ^= 1;
      if (is_block(key) && fails()) objects.erase(key);
    } else if (request.method == "DELETE") {
      objects.erase(key);
    } else if (!objects.contains(key)) {
      return Error(Errc::not_found, key + " does not exist", {.reason = "NoSuchKey"});
    } else if (request.method == "HEAD") {
      reply->answer.headers = {{"content-length", std::to_string(objects[key].size())}, {"etag", etag_of(objects[key])}};
    } else if (request.headers.contains("range")) {
      const std::string range = request.headers.at("range").substr(std::string_view("bytes=").size());
      const std::uint64_t first = parse_u64(split(range, '-')[0]).value_or(0), last = parse_u64(split(range, '-')[1]).value_or(0);
      reply->answer.headers["content-range"] = fmt::format("bytes {}/{}", range, objects[key].size());
      reply->body = Bytes::copy_of(objects[key].substr(first, last + 1 - first));
    } else {
      reply->body = Bytes::copy_of(objects[key]);
    }
    if (is_block(key)) block_bytes_sent += reply->body.size();
    return std::unique_ptr<s3client::Download>(std::move(reply));
  }

  sim::SimWorld& world_;
};

}  // namespace gabion::test
