// store_file().
#include <algorithm>
#include <memory>

#include "common/digest_parts.h"
#include "gateway/files/parts.h"
#include "gateway/files/steps.h"
#include "gateway/http/content_types.h"

namespace gabion::gateway::files {
namespace {

// Fails at its end, before anything is committed, unless the content has the digest.
class CheckedBody final : public objects::Body {
 public:
  CheckedBody(std::unique_ptr<objects::Body> inner, std::optional<std::string> digest)
      : inner_(std::move(inner)), digest_(std::move(digest)) {}

  std::optional<std::uint64_t> length() const override { return inner_->length(); }
  const std::string& md5() const override { return inner_->md5(); }
  const metadata::Checksum& checksum() const override { return inner_->checksum(); }
  task<Outcome<ByteView>> next() override {
    CO_TRY(const ByteView piece, co_await inner_->next());
    if (piece.empty() && digest_ && *digest_ != checksum().value()) co_return wrong_digest();
    co_return piece;
  }

 private:
  const std::unique_ptr<objects::Body> inner_;
  const std::optional<std::string> digest_;
};

// Cuts a source into parts. The last one reads the source to its end, where it may still fail.
class Cutter {
 public:
  explicit Cutter(objects::ByteSource source) : source_(std::move(source)) {}

  objects::ByteSource part(std::uint64_t length, bool is_last) {
    left_ = is_last ? UINT64_MAX : length;
    return [this] { return next(); };
  }

 private:
  task<Outcome<ByteView>> next() {
    if (left_ != 0 && unread_.empty()) {
      CO_TRY(unread_, co_await source_());
    }
    const ByteView piece = unread_.first(std::min<std::uint64_t>(unread_.size(), left_));
    unread_ = unread_.subspan(piece.size());
    left_ -= piece.size();
    co_return piece;
  }

  const objects::ByteSource source_;
  ByteView unread_;
  std::uint64_t left_ = 0;
};

task<Outcome<metadata::Version>> store_large(const Layer& layer, const Call& call, objects::ByteSource source,
                                             const NewFile& file) {
  Cutter cutter(std::move(source));
  const PartWriter write = [&](const Call& step, const metadata::Upload& upload, objects::ByteRange range,
                               const objects::PartOptions& part) -> task<Outcome<objects::StoredPart>> {
    const bool is_last = range.offset + range.length == *file.length;
    const auto body = digesting_body(layer, cutter.part(range.length, is_last), range.length, std::nullopt);
    co_return co_await layer.uploads.put_part(step, upload, *body, part);
  };
  co_return co_await store_in_parts(layer, call, file, write);
}

task<Outcome<metadata::Version>> store_small(const Layer& layer, const Call& call, objects::ByteSource source,
                                             const NewFile& file) {
  const auto body = digesting_body(layer, std::move(source), file.length, file.digest);
  CO_TRY(auto stored, co_await layer.objects.put(call, file.path, *body, file.options));
  co_return std::move(stored.version);
}

}  // namespace

std::unique_ptr<objects::Body> digesting_body(const Layer& layer, objects::ByteSource source, std::optional<std::uint64_t> length,
                                              std::optional<std::string> digest) {
  objects::PlainBodyOptions options;
  options.length = length;
  options.lanes = layer.md5_lanes();
  options.checksum = metadata::SHA256;
  return std::make_unique<CheckedBody>(objects::plain_body(std::move(source), options), std::move(digest));
}

task<Outcome<metadata::Version>> store_file(const Layer& layer, const Call& call, objects::ByteSource source, NewFile file) {
  if (file.path.ends_with('/')) co_return Failure(objects::kInvalidName, "The name of a file cannot end with '/'.");
  file.options.absorbs = true;
  metadata::Version& attributes = file.options.attributes;
  if (attributes.content_type().empty()) attributes.set_content_type(std::string(http::guess_content_type(file.path)));
  auto storing = (file.length.value_or(0) > kDigestPartBytes ? store_large : store_small)(layer, call, std::move(source), file);
  auto stored = co_await std::move(storing);
  if (!stored) co_return name_taken_or(stored.error(), file.options);
  co_return stored;
}

}  // namespace gabion::gateway::files
