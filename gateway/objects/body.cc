#include "gateway/objects/body.h"

#include <algorithm>

#include "gateway/aws/body_digests.h"

namespace gabion::gateway::objects {
namespace {

// So much is hashed at a time that all digests find the piece in the processor's cache.
constexpr std::size_t kDigestedPieceMax = 256 * KiB;

s3::BodyPromise promise_of(const PlainBodyOptions& options) {
  s3::BodyPromise out;
  out.length = options.length;
  out.content_md5 = options.md5;
  return out;
}

s3::PayloadOptions digests_of(const PlainBodyOptions& options) {
  s3::PayloadOptions out;
  out.default_checksum = options.checksum;
  out.compute_md5 = true;
  out.lanes = options.lanes;
  return out;
}

class PlainBody final : public Body {
 public:
  PlainBody(ByteSource source, const PlainBodyOptions& options)
      : source_(std::move(source)),
        promise_(promise_of(options)),
        digests_(promise_, s3::Authentication(), digests_of(options)) {}

  std::optional<std::uint64_t> length() const override { return promise_.length; }
  const std::string& md5() const override { return digests_.md5(); }
  const metadata::Checksum& checksum() const override { return digests_.checksum(); }

  task<Outcome<ByteView>> next() override {
    if (input_.empty() && !end_) {
      CO_TRY(input_, co_await source_());
      size_ += input_.size();
      if (input_.empty() && !digests_.settled()) co_await digests_.settle();
      const bool is_wrong = promise_.length && (input_.empty() ? size_ != *promise_.length : size_ > *promise_.length);
      if (is_wrong)
        end_.emplace(Failure(s3::kIncompleteBody));
      else if (input_.empty())
        end_.emplace(digests_.finish(promise_, std::nullopt));
    }
    if (end_ && !*end_) co_return end_->error();
    if (end_) co_return ByteView();
    const ByteView piece = input_.first(std::min(input_.size(), kDigestedPieceMax));
    input_ = input_.subspan(piece.size());
    co_await digests_.update(piece);
    co_return piece;
  }

 private:
  const ByteSource source_;
  const s3::BodyPromise promise_;
  s3::BodyDigests digests_;
  ByteView input_;  // not yet digested
  std::uint64_t size_ = 0;
  std::optional<Outcome<>> end_;
};

task<Outcome<ByteView>> yield(ByteView bytes) { co_return bytes; }

}  // namespace

std::unique_ptr<Body> plain_body(ByteSource source, const PlainBodyOptions& options) {
  return std::make_unique<PlainBody>(std::move(source), options);
}

std::unique_ptr<Body> text_body(std::string text) {
  PlainBodyOptions options;
  options.length = text.size();
  return plain_body([whole = std::move(text),
                     given = false]() mutable { return yield(std::exchange(given, true) ? ByteView() : as_bytes(whole)); },
                    options);
}

}  // namespace gabion::gateway::objects
