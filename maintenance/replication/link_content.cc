#include "maintenance/replication/link_content.h"

#include <fmt/format.h>

#include "gateway/objects/creator.h"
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

// Reads only what the rules send.
class LinkCall final : public objects::InnerCall {
 public:
  LinkCall(const objects::Layer& layer, const Route& route, const metadata::Bucket& replicated, const Item& item)
      : InnerCall(layer, Context(), objects::ServiceCaller(), objects::Step("GetObject", "GET", replicated.name(), item.key)),
        route_(route),
        replicated_(replicated),
        kind_(item.version.link().kind()) {
    service.reset();
    scope.emplace(replicated.owner(), "");
  }

  objects::Outcome<> check_source(const metadata::Bucket& in, std::string_view key,
                                  const metadata::Version& version) const override {
    const std::string_view name = objects::name_in_tenant(in.name());
    if (in.id() == replicated_.id() ? route_.select(key, version) != nullptr : may_hold_segments(name)) return {};
    return objects::Failure(gateway::s3::kAccessDenied, fmt::format("it leads to {}/{}, which no rule replicates", name, key));
  }

 private:
  bool may_hold_segments(std::string_view name) const {
    const std::string own(objects::name_in_tenant(replicated_.name()));
    return kind_ == metadata::LINK_STATIC ||
           (kind_ == metadata::LINK_DYNAMIC && (name == own + "_segments" || name == own + "+segments"));
  }

  const Route& route_;
  const metadata::Bucket& replicated_;
  const metadata::LinkKind kind_;
};

class LinkContent final : public Content {
 public:
  LinkContent(const Cluster& cluster, const Route& route, const metadata::Bucket& bucket, const Item& item)
      : layer_(cluster.layer), directory_(cluster.directory), call_(cluster.layer, route, bucket, item) {}

  task<Result<void>> open(const metadata::Bucket& bucket, const Item& item) {
    if (const auto current = co_await layer_.catch_up(call_.context); !current) co_return link_error(current.error());
    objects::Source source;
    source.bucket = objects::BucketRef(bucket.owner(), std::string(objects::name_in_tenant(bucket.name())));
    source.object = objects::ObjectRef(item.key, objects::version_text(call_.version_ids, item.version.version_id()));
    source.options.follow_symlinks = source.options.join_segments = false;
    // The creator needs no right to read the link itself.
    call_.identity = gateway::iam::root_of(bucket.owner());
    auto link = co_await layer_.objects.open(call_, source);
    if (!link) co_return link_error(link.error());
    const auto known = co_await layer_.buckets.peek(call_, source.bucket);
    if (!known) co_return link_error(known.error());
    if (!*known) co_return Error(Errc::unavailable, "the bucket is deleted, or its tenant is suspended");
    if (link->version().has_link()) call_.identity = objects::find_link_creator(directory_, link->version(), bucket.owner());
    if (!call_.identity) {
      co_return Error(Errc::invalid,
                      "the user who stored the link is deleted, disabled or unknown: copy it, and delete this version");
    }
    auto opened = co_await layer_.objects.resolve(call_, **known, std::move(link->stored));
    if (!opened) co_return link_error(opened.error());
    object_ = *std::move(opened);
    // Nothing would send the segments that follow.
    if (object_.joined && object_.segments.empty()) co_return Error(Errc::invalid, "the large object has no segments yet");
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
  const gateway::iam::Directory& directory_;
  LinkCall call_;
  objects::OpenObject object_;
};

}  // namespace

task<Result<std::unique_ptr<Content>>> open_link(const Cluster& cluster, const Route& route, const metadata::Bucket& bucket,
                                                 const Item& item) {
  auto content = std::make_unique<LinkContent>(cluster, route, bucket, item);
  CO_CHECK(co_await content->open(bucket, item));
  co_return std::unique_ptr<Content>(std::move(content));
}

}  // namespace gabion::replication
