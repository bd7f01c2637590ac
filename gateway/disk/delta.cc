// PUT /delta. The gateway joins ranges of the base with the client's literals and stores the result as any upload, so its ETag
// and digest are true, and deduplication finds the unchanged pieces.
#include <fmt/format.h>

#include <charconv>

#include "common/encoding.h"
#include "gateway/aws/payload.h"
#include "gateway/disk/delta_decoder.h"
#include "gateway/disk/placing.h"
#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"
#include "gateway/files/files.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::disk {
namespace {

// The records of the delta: first those that were staged as the parts of an upload, then the request's body.
class DeltaInput {
 public:
  DeltaInput(const objects::Layer& layer, Request& request) : layer_(layer), request_(request) {}

  Outcome<> open() {
    if (request_.parameter("staged") || request_.parameter("staged_path") || request_.parameter("staged_parts")) {
      TRY(staged_.id, request_.required("staged"));
      TRY(const std::string path, request_.required("staged_path"));
      staged_.key = typed_path(path);
      TRY_OK(request_.required("staged_parts"));
      TRY(const auto parts, request_.number("staged_parts", 1, objects::kPartNumberMax));
      parts_ = static_cast<std::uint32_t>(*parts);
    }
    s3::PayloadOptions options;
    options.may_be_absent = true;
    TRY(body_, s3::Payload::open(request_.exchange, request_.authentication, options));
    return {};
  }

  task<Outcome<ByteView>> next() {
    while (part_ || opened_ < parts_) {
      if (!part_) {
        CO_TRY(part_, co_await layer_.uploads.read_part(request_, staged_, ++opened_));
      }
      CO_TRY(piece_, co_await part_->next());
      if (!piece_.empty()) co_return piece_.view();
      part_.reset();
    }
    CO_TRY(const ByteView sent, co_await body_->next());
    co_return sent;
  }

  // If this fails, the disk's lifecycle rule removes the parts.
  task<void> discard_staged() const {
    if (parts_ != 0) co_await layer_.uploads.abort(request_, staged_);
  }

 private:
  const objects::Layer& layer_;
  Request& request_;
  objects::UploadRef staged_;
  std::uint32_t parts_ = 0, opened_ = 0;
  std::unique_ptr<objects::Reader> part_;
  Bytes piece_;
  std::unique_ptr<s3::Payload> body_;
};

// The bytes of the result.
class Patcher {
 public:
  Patcher(const objects::Layer& layer, const Request& request, const objects::OpenObject& base, DeltaInput& delta,
          std::uint64_t size)
      : layer_(layer), request_(request), base_(base), delta_(delta), decoder_(base.version().size(), size) {}

  task<Outcome<ByteView>> next() {
    for (;;) {
      // A short delta may take long to apply.
      if (const auto alive = co_await request_.keep_alive(); !alive) co_return objects::failure(request_, alive.error());
      if (copying_) {
        CO_TRY(copied_, co_await copying_->next());
        if (!copied_.empty()) co_return copied_.view();
        copying_.reset();
      }
      if (input_.empty()) {
        CO_TRY(input_, co_await delta_.next());
      }
      if (input_.empty()) break;
      CO_TRY(const DeltaDecoder::Piece piece, decoder_.next(input_));
      if (!piece.literal.empty()) co_return piece.literal;
      if (piece.length == 0) continue;
      const objects::ByteRange range(piece.offset, piece.length);
      CO_TRY(copying_, co_await layer_.objects.read(request_, base_, range));
    }
    CO_CHECK(decoder_.finish());
    co_return ByteView();
  }

 private:
  const objects::Layer& layer_;
  const Request& request_;
  const objects::OpenObject& base_;
  DeltaInput& delta_;
  DeltaDecoder decoder_;
  ByteView input_;
  std::unique_ptr<objects::Reader> copying_;
  Bytes copied_;
};

struct Base {
  Base() = default;

  objects::Entry entry;  // the file as it is now
  std::uint64_t revision = 0;
  objects::OpenObject object;
};

task<Outcome<>> open_base(const objects::Layer& layer, const Request& request, Base& out) {
  if (request.parameter("path") && !request.parameter("base") && !request.parameter("base_revision")) co_return Outcome<>();
  CO_TRY(const std::string id, request.required("base"));
  CO_TRY(std::string node, read_node_id("base", id));
  CO_TRY(std::string text, request.required("base_revision"));
  const auto revision = objects::parse_revision(request.version_ids, text);
  if (!revision) co_return invalid("'base_revision' must be a revision that this server gave out.");
  out.revision = *revision;
  const auto ref = objects::NodeRef::by_id(std::move(node));
  CO_TRY(out.entry, co_await layer.trees.find(request, ref));
  if (out.entry.state().is_folder()) co_return invalid("The base is a folder, not a file.");
  objects::ObjectRef object(out.entry.path());
  if (out.revision != out.entry.state().revision()) object.version = std::move(text);
  const objects::ReadOptions options;
  const auto opened = co_await layer.objects.open_into(out.object, request, object, options);
  if (!opened && opened.error().code->status != 404) co_return opened.error();
  if (!opened || out.object.version().sequence() != out.revision) {
    co_return Failure(objects::kStaleRevision, "The base no longer has this revision. Upload the whole file.");
  }
  co_return Outcome<>();
}

Outcome<> read_times(const Request& request, metadata::DiskEntry& entry) {
  constexpr std::uint64_t kModeMax = 0177777;
  TRY(const auto mode, request.number("mode", 0, kModeMax));
  entry.set_mode(static_cast<std::uint32_t>(mode.value_or(0)));
  const std::string* const text = request.parameter("mtime_ns");
  if (!text) return {};
  std::int64_t mtime = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), mtime);
  if (error != std::errc() || end != text->data() + text->size())
    return invalid("The parameter 'mtime_ns' must be a whole number.");
  entry.set_mtime_ns(mtime);
  return {};
}

Outcome<> read_destination(const Request& request, const Base& base, files::NewFile& file) {
  const std::string* const path = request.parameter("path");
  const std::string* const sent = request.parameter("if_revision");
  std::optional<std::string> if_revision = sent ? std::optional(*sent) : std::nullopt;
  if (!path && !sent) if_revision = objects::revision_text(request.version_ids, base.revision);
  file.path = path ? typed_path(*path) : base.entry.path();
  TRY_OK(set_write_condition(request.version_ids, if_revision, file.options));
  if (!path) {
    file.options.conditions->set_if_node(base.entry.state().node());
    file.options.attributes.set_content_type(base.entry.version().content_type());
  }
  if (const std::string* const parent = request.parameter("parent")) {
    TRY(*file.options.conditions->mutable_if_parent(), read_node_id("parent", *parent));
  }
  if (const std::string* const text = request.parameter("node")) {
    TRY(std::string node, read_node_id("node", *text));
    if (node.empty()) return invalid("'node' cannot be the root.");
    file.options.attributes.mutable_entry()->set_node(std::move(node));
  }
  if (const std::string* const key = request.parameter("kms_key")) set_named_key(*key, file.options);
  return read_times(request, *file.options.attributes.mutable_entry());
}

task<Outcome<json::object>> store_part(const objects::Layer& layer, Request& request, objects::ByteSource source,
                                       const files::NewFile& file) {
  objects::UploadRef ref;
  CO_TRY(ref.id, request.required("upload"));
  CO_CHECK(request.required("path"));
  CO_CHECK(request.required("part"));
  for (const std::string_view name : {"if_revision", "mtime_ns", "mode", "node", "parent", "kms_key"}) {
    if (request.parameter(name)) co_return invalid(fmt::format("A part has no '{}'; the upload has.", name));
  }
  ref.key = file.path;
  CO_TRY(const auto number, request.number("part", 1, objects::kPartNumberMax));
  CO_TRY(const metadata::Upload upload, co_await layer.uploads.find(request, ref));
  CO_CHECK(objects::check_part_checksum(upload, metadata::SHA256));
  objects::PartOptions options;
  options.number = static_cast<std::uint32_t>(*number);
  const auto body = files::digesting_body(layer, std::move(source), file.length, file.digest);
  CO_TRY(const objects::StoredPart stored, co_await layer.uploads.put_part(request, upload, *body, options));
  json::object answer;
  answer["etag"] = objects::etag_text(stored.part.md5(), 0);
  answer["digest"] = hex_encode(as_bytes(stored.part.checksum().value()));
  co_return answer;
}

}  // namespace

task<Outcome<>> upload_delta(const Service& service, Request& request) {
  const objects::Layer& layer = service.layer;
  files::NewFile file;
  CO_CHECK(request.required("size"));
  CO_TRY(file.length, request.number("size", 0, objects::kObjectBytesMax));
  CO_TRY(const std::string digest, request.required("digest"));
  CO_TRY(file.digest, read_digest(digest));
  Base base;
  CO_CHECK(co_await open_base(layer, request, base));
  CO_CHECK(read_destination(request, base, file));
  request.subject = file.path;
  request.detail = base.entry.path();

  DeltaInput delta(layer, request);
  CO_CHECK(delta.open());
  Patcher patcher(layer, request, base.object, delta, *file.length);
  objects::ByteSource source = [&patcher] { return patcher.next(); };
  request.allow_early_response();
  json::object answer;
  if (request.parameter("upload") || request.parameter("part")) {
    CO_TRY(answer, co_await store_part(layer, request, std::move(source), file));
  } else {
    CO_TRY(const metadata::Version stored, co_await files::store_file(layer, request, std::move(source), std::move(file)));
    answer = written_json(request.version_ids, stored);
  }
  co_await delta.discard_staged();
  co_return co_await request.respond(std::move(answer));
}

}  // namespace gabion::gateway::disk
