#include "maintenance/replication/link_content.h"

#include <fmt/format.h>

#include "gateway/objects/inner_call.h"
#include "gateway/objects/versions.h"

namespace gabion::replication {
namespace {

namespace objects = gateway::objects;

Error link_error(const objects::Failure& failure) {
  const std::string text = fmt::format("the link cannot be resolved: {}: {}", failure.code->name, failure.message);
  if (failure.code == &gateway::s3::kNoSuchVersion) return {Errc::not_found, text};
  return {failure.code->status >= 500 ? Errc::unavailable : Errc::invalid, text};
}

// The bucket that may be read besides the link's own; empty for the whole tenant.
Result<std::string> reach_of(const std::string& bucket, const metadata::ObjectLink& link) {
  if (link.kind() == metadata::LINK_STATIC) return std::string();
  std::string target = link.target().substr(0, link.target().find('/'));
  const bool is_segments = target == bucket + "_segments" || target == bucket + "+segments";
  if (target == bucket || (link.kind() == metadata::LINK_DYNAMIC && is_segments)) return target;
  return Error(Errc::invalid, fmt::format("the link leads into another container, {}", target));
}

class LinkContent final : public Content {
 public:
  LinkContent(const objects::Layer& layer, const std::string& bucket, const std::string& key)
      : layer_(layer), call_(layer, Context(), objects::ServiceCaller(), objects::Step("GetObject", "GET", bucket, key)) {}

  task<Result<void>> open(const metadata::Bucket& bucket, const Item& item) {
    const std::string name(objects::name_in_tenant(bucket.name()));
    CO_TRY(const std::string reach, reach_of(name, item.version.link()));
    call_.service.reset();
    call_.identity = gateway::iam::root_of(bucket.owner());
    objects::Source source;
    source.bucket = objects::BucketRef(bucket.owner(), name);
    source.object = objects::ObjectRef(item.key, objects::version_text(call_.version_ids, item.version.version_id()));
    // Opening a large object reads the link itself, and lists what reach_of() has allowed.
    call_.scope = objects::BucketRef(bucket.owner(), reach == name ? name : std::string());
    auto opened = co_await layer_.objects.open(call_, source);
    if (!opened) co_return link_error(opened.error());
    call_.scope = objects::BucketRef(bucket.owner(), reach);
    object_ = *std::move(opened);
    size = object_.version().size();
    resolved = true;
    co_return Result<void>();
  }

  task<Result<Bytes>> read(s3client::Range range) override {
    const objects::ByteRange wanted(range.offset, range.length);
    const auto reader = co_await layer_.objects.read(call_, object_, wanted);
    if (!reader) co_return link_error(reader.error());
    const s3client::Source pieces = [&reader] { return next_piece(**reader); };
    co_return co_await collect(pieces, range.length);
  }

 private:
  static task<Result<Bytes>> next_piece(objects::Reader& reader) {
    auto piece = co_await reader.next();
    if (!piece) co_return link_error(piece.error());
    co_return *std::move(piece);
  }

  const objects::Layer& layer_;
  objects::InnerCall call_;
  objects::OpenObject object_;
};

}  // namespace

task<Result<std::unique_ptr<Content>>> open_link(const objects::Layer& layer, const metadata::Bucket& bucket, const Item& item) {
  auto content = std::make_unique<LinkContent>(layer, bucket.name(), item.key);
  CO_CHECK(co_await content->open(bucket, item));
  co_return std::unique_ptr<Content>(std::move(content));
}

}  // namespace gabion::replication
