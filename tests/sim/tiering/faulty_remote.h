// One bucket of an S3 server in memory, which fails and lies on request. One thread.
#pragma once

#include <fmt/format.h>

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

  static bool is_block(const std::string& key) { return !key.ends_with("/owner"); }
  std::size_t blocks() const {
    return std::ranges::count_if(objects, [](const auto& each) { return is_block(each.first); });
  }

  task<Sent> send(s3client::Request request) {
    co_await world_.clock().sleep(std::chrono::milliseconds(world_.rng().below(fails() ? 20'000 : 50)));
    if (fails()) co_return Error(Errc::exhausted, "SlowDown: the request is refused");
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

  Sent apply(const s3client::Request& request) {
    const std::string& key = request.object.key;
    auto reply = std::make_unique<Reply>();
    reply->answer.status = 200;
    if (request.method == "PUT") {
      objects[key] = request.body.bytes.text();
      if (is_block(key) && fails()) objects[key].back() ^= 1;
      if (is_block(key) && fails()) objects.erase(key);
    } else if (request.method == "DELETE") {
      objects.erase(key);
    } else if (!objects.contains(key)) {
      return Error(Errc::not_found, "NoSuchKey: " + key);
    } else if (request.method == "HEAD") {
      reply->answer.headers = {{"content-length", std::to_string(objects[key].size())},
                               {"etag", hex_encode(as_bytes(md5(as_bytes(objects[key]))))}};
    } else if (request.headers.contains("range")) {
      const std::string range = request.headers.at("range").substr(std::string_view("bytes=").size());
      const std::uint64_t first = parse_u64(split(range, '-')[0]).value_or(0), last = parse_u64(split(range, '-')[1]).value_or(0);
      reply->answer.headers["content-range"] = fmt::format("bytes {}/{}", range, objects[key].size());
      reply->body = Bytes::copy_of(objects[key].substr(first, last + 1 - first));
    } else {
      reply->body = Bytes::copy_of(objects[key]);
    }
    return std::unique_ptr<s3client::Download>(std::move(reply));
  }

  sim::SimWorld& world_;
};

}  // namespace gabion::test
