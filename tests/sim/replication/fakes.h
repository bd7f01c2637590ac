// A bucket and an S3 server in memory. Every call takes a random time, and fails with a chance, before or after its effect.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "common/crypto/digest.h"
#include "common/text.h"
#include "maintenance/replication/stream.h"
#include "tests/support/sim/sim.h"

namespace gabion::replication::test {

struct Weather {
  // False: the step fails.
  task<bool> step() {
    co_await world.clock().sleep(std::chrono::microseconds(world.rng().below(world.rng().below(30) == 0 ? 900'000 : 20'000)));
    co_return !dead && world.rng().below(100) >= failures;
  }
  static Error failure() { return {Errc::unavailable, "injected"}; }

  sim::SimWorld& world;
  unsigned failures = 0;  // percent
  bool dead = false;      // the node has crashed: nothing that it does has an effect
};

inline std::string content_of(const metadata::Version& version) { return std::to_string(version.sequence()); }

// A cursor is "KEY/SEQUENCE/CHANGES" while it scans, and then "-/CHANGES".
class FakeSource final : public Source {
 public:
  explicit FakeSource(Weather& weather) : weather_(weather) {}

  void write(const std::string& key, bool marker) {
    metadata::Version version;
    version.set_sequence(changes.size() + 1);
    version.set_version_id(std::to_string(version.sequence()));
    version.set_modified_us(weather_.world.clock().wall() / 1'000'000 * 1'000'000 + 1);  // many are equal
    version.set_delete_marker(marker);
    version.set_size(marker ? 0 : content_of(version).size());
    version.set_etag(md5(as_bytes(content_of(version))));
    note(Item::Kind::added, key, keys[key].emplace_back(version));
  }
  void tag(const std::string& key, metadata::Version& version) {
    version.clear_tags();
    version.add_tags()->set_name("t" + std::to_string(changes.size()));
    note(Item::Kind::changed, key, version);
  }
  static std::size_t delivered(const std::string& cursor) { return parse_u64(split(cursor, '/').back()).value_or(0); }

  task<Result<Batch>> next(std::string cursor) override {
    if (!co_await weather_.step()) co_return Weather::failure();
    if (cursor.empty()) cursor = "/0/" + std::to_string(changes.size());
    const std::size_t limit = 1 + weather_.world.rng().below(12);
    if (!cursor.starts_with("-/")) co_return scan(cursor, limit);
    GABION_CHECK(delivered(cursor) >= released, "released changes are not asked for");
    Batch out;
    std::size_t at = delivered(cursor);
    while (at < changes.size() && out.items.size() < limit) out.items.push_back(changes[at++]);
    out.cursor = "-/" + std::to_string(at);
    out.caught_up = at == changes.size();
    co_return out;
  }
  task<Result<void>> release(std::string cursor) override {
    if (!co_await weather_.step()) co_return Weather::failure();
    released = std::max(released, delivered(cursor));
    co_return Result<void>();
  }
  task<bool> wait(TimePoint until) override {
    co_await weather_.world.clock().sleep(until - weather_.world.clock().now());
    co_return std::exchange(told_, changes.size()) != changes.size();
  }
  task<Result<std::vector<Item>>> history(std::string key, std::optional<std::string> after) override {
    if (!co_await weather_.step()) co_return Weather::failure();
    std::vector<Item> out;
    for (const metadata::Version& version : keys[key]) {
      if (out.size() == 3 || (after && version.sequence() <= parse_u64(*after))) continue;
      out.push_back(item_of(Item::Kind::scanned, key, version));
    }
    co_return out;
  }
  task<Result<std::unique_ptr<Content>>> open(const Item& item) override {
    if (!co_await weather_.step()) co_return Weather::failure();
    co_return std::unique_ptr<Content>(std::make_unique<Text>(content_of(item.version)));
  }

  std::map<std::string, std::vector<metadata::Version>> keys;  // the oldest version first
  std::vector<Item> changes;
  std::size_t released = 0;

 private:
  struct Text final : Content {
    explicit Text(const std::string& text) : bytes(Bytes::copy_of(text)) { size = text.size(); }
    task<Result<Bytes>> read(s3client::Range range) override { co_return bytes.slice(range.offset, range.length); }
    Bytes bytes;
  };

  static Item item_of(Item::Kind kind, const std::string& key, const metadata::Version& version) {
    Item out;
    out.kind = kind;
    out.key = key;
    out.version = version;
    return out;
  }
  void note(Item::Kind kind, const std::string& key, const metadata::Version& version) {
    changes.emplace_back(item_of(kind, key, version)).time = weather_.world.clock().wall() + 1;
  }
  Batch scan(const std::string& cursor, std::size_t limit) const {
    const auto fields = split(cursor, '/');
    Batch out;
    out.scan = true;
    for (const auto& [key, versions] : keys) {
      for (auto version = versions.rbegin(); version != versions.rend() && out.items.size() < limit; ++version) {
        const bool is_due = key > fields[0] || (key == fields[0] && version->sequence() < parse_u64(fields[1]));
        if (is_due) out.items.push_back(item_of(Item::Kind::scanned, key, *version));
      }
    }
    out.cursor = out.items.size() < limit ? "-" : out.items.back().key + "/" + content_of(out.items.back().version);
    out.cursor.append("/").append(fields[2]);
    return out;
  }

  Weather& weather_;
  std::size_t told_ = 0;
};

// It knows nothing of replication, so it stores whatever it is sent, also twice.
class FakeTarget final : public s3client::Client {
 public:
  struct Stored {
    std::string content;  // empty: a delete marker
    std::string stamp, tags;
  };
  explicit FakeTarget(Weather& weather) : weather_(weather) {}

  task<Result<std::unique_ptr<s3client::Download>>> send(s3client::Request) override {
    co_return Error(Errc::internal, "replication streams no answer");
  }
  task<Result<s3client::Answer>> call(s3client::Request request) override {
    if (!co_await weather_.step() || away) co_return Weather::failure();
    auto answer = apply(request);
    if (!co_await weather_.step()) co_return Weather::failure();
    co_return answer;
  }
  task<Result<s3client::Listing>> list_versions(std::string, s3client::ListOptions options) override {
    if (!co_await weather_.step() || away) co_return Weather::failure();
    s3client::Listing out;
    const std::vector<Stored>& versions = keys[options.prefix];
    for (std::size_t i = versions.size(); i-- != 0 && out.entries.size() < options.limit;) {
      s3client::Listed& entry = out.entries.emplace_back();
      entry.key = options.prefix;
      entry.version = std::to_string(i);
      entry.size = versions[i].content.size();
      entry.delete_marker = entry.size == 0;
      entry.latest = i + 1 == versions.size();
    }
    co_return out;
  }
  task<Result<s3client::ObjectInfo>> put(s3client::ObjectName object, s3client::Body body,
                                         s3client::PutOptions options) override {
    CO_TRY(const Bytes content, co_await body.source());
    if (!co_await weather_.step() || away) co_return Weather::failure();
    if (object.key.starts_with(refused))
      co_return Error(Errc::invalid, "not this one", {.status = 400, .reason = "InvalidRequest"});
    keys[object.key].push_back(
        {std::string(content.text()), options.headers["x-amz-meta-gabion-replica"], options.headers["x-amz-tagging"]});
    if (!co_await weather_.step()) co_return Weather::failure();
    co_return s3client::ObjectInfo();
  }

  std::map<std::string, std::vector<Stored>> keys;  // the oldest version first
  std::string refused = "~";                        // a prefix of keys
  bool away = false;

 private:
  Result<s3client::Answer> apply(const s3client::Request& request) {
    std::vector<Stored>& versions = keys[request.object.key];
    s3client::Answer out;
    if (request.method == "DELETE") {
      versions.emplace_back();
      return out;
    }
    if (versions.empty()) return Error(Errc::not_found, "it does not exist");
    const std::size_t index = parse_u64(request.object.version).value_or(versions.size() - 1);
    if (versions[index].content.empty()) return Error(Errc::not_found, "it does not exist", {.reason = "DeleteMarker"});
    if (request.query.contains("tagging")) versions[index].tags = request.body.bytes.text();
    out.headers["x-amz-version-id"] = std::to_string(index);
    out.headers["x-amz-meta-gabion-replica"] = versions[index].stamp;
    return out;
  }

  Weather& weather_;
};

}  // namespace gabion::replication::test
