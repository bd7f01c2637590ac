// Resuming an upload within a part. A digest fixes the parts at 64 MiB, which is too much to send again on a poor link. So the
// start of a request's body goes ahead as the parts of a scratch upload, and the request refers to them.
#include <algorithm>

#include "client/sync/remote/work.h"
#include "common/encoding.h"

namespace gabion::sync::remote {
namespace {

class StagedUpload {
 public:
  StagedUpload(const Work& work, const Request& delta, const Request* plain)
      : work_(work), context_(work.context), delta_(delta), plain_(plain), key_(work.job.node + "staged") {}

  Outcome<std::string> run() {
    Outcome<> sent = resume();
    if (sent) sent = send();
    if (!sent && has_staged_) {
      // Staged bytes count toward the quota until the end, and need the right to read.
      const std::string& reason = sent.error().reason;
      if (reason == "QuotaExceeded" || reason == "AccessDenied") {
        discard();
        context_.pace.exempt(work_.job.node);
        sent = send();
      }
    }
    if (!sent) return sent.error();
    if (parts_ == 0) discard();
    if (scratch_) context_.state.forget(*scratch_);  // the server has aborted it
    return etag_;
  }

 private:
  bool may_stage() const { return !context_.pace.is_exempt(work_.job.node); }
  std::uint64_t bytes_left() const { return delta_.body.size() - staged_; }

  void discard() {
    if (scratch_) abort_upload(context_, work_.caller, *scratch_);
    scratch_.reset();
    staged_ = parts_ = 0;
  }

  Outcome<std::string> hash_next(std::uint64_t length) const {
    Digest digest(DigestKind::sha256);
    std::vector<std::byte> buffer;
    for (std::uint64_t done = 0; done < length; done += buffer.size()) {
      if (work_.caller.connection().is_interrupted()) return interrupted();
      buffer.resize(std::min<std::uint64_t>(256 * KiB, length - done));
      TRY_OK(delta_.body.read(staged_ + done, buffer));
      digest.update(buffer);
    }
    return digest.finish();
  }

  // Keeps the pieces of an earlier attempt as far as they are those of this body.
  Outcome<> resume() {
    scratch_ = context_.state.upload(key_);
    if (!scratch_) return {};
    has_staged_ = true;
    const auto pieces = list_parts(work_, *scratch_);
    if (!pieces && pieces.error().reason != "NoSuchUpload") return pieces.error();
    for (const StoredPart& piece : pieces ? *pieces : std::vector<StoredPart>()) {
      if (piece.number != parts_ + 1 || piece.size == 0 || piece.size >= bytes_left()) break;
      TRY(const std::string digest, hash_next(piece.size));
      if (digest != piece.digest) break;
      staged_ += piece.size;
      ++parts_;
    }
    if (parts_ == 0) discard();
    return {};
  }

  Outcome<> send() {
    return work_.caller.retry([&]() -> Outcome<> {
      const std::uint64_t before = staged_;
      Outcome<> sent = attempt();
      if (sent) return sent;
      Failure failure = sent.error();
      failure.made_progress |= staged_ != before;
      return failure;
    });
  }

  Outcome<> attempt() {
    for (std::uint64_t most = context_.pace.bytes(); may_stage() && bytes_left() > most; most = context_.pace.bytes()) {
      TRY_OK(stage(most));
    }
    const std::string& origin = work_.caller.server().origin;
    if (parts_ == 0 && plain_ != nullptr) {
      TRY(const Response response, measure(*plain_));
      if (!plain_->query.contains("partNumber") && response.revision.empty()) return explain_foreign(origin, response.status, {});
      etag_ = response.etag;
      return {};
    }
    Request request = delta_;
    if (parts_ != 0) {
      request.query.insert({{"staged", scratch_->id}, {"staged_path", scratch_->path}, {"staged_parts", std::to_string(parts_)}});
      request.body = delta_.body.slice(staged_, delta_.body.size());
    }
    TRY(const Response response, measure(std::move(request)));
    TRY(const json::object document, work_.caller.json_of(response, Access::write));
    if (const auto etag = read_etag(document)) etag_ = *etag;
    return {};
  }

  Outcome<> stage(std::uint64_t length) {
    has_staged_ = true;
    if (!scratch_) {
      TRY(scratch_, begin_upload(work_, key_, "staged"));
    }
    TRY(const std::string digest, hash_next(length));
    Request request = upload_request("PUT", context_, *scratch_);
    request.query["partNumber"] = std::to_string(parts_ + 1);
    request.headers["x-amz-checksum-sha256"] = base64_encode(as_bytes(digest));
    request.body = delta_.body.slice(staged_, staged_ + length);
    TRY(const Response response, measure(std::move(request)));
    TRY_OK(parse_etag(response.etag));
    staged_ += length;
    ++parts_;
    return {};
  }

  // One attempt, from which the pace learns.
  Outcome<Response> measure(Request request) {
    std::uint64_t sent = 0;
    request.on_sent = [&](std::uint64_t count) { delta_.on_sent(staged_ + (sent = count)); };
    request.obeys_limits = true;
    request.announces_body = !scratch_;  // which would cost a round trip for each piece
    const TimePoint began = context_.upstream.clock.now();
    Outcome<Response> response = work_.caller.attempt(request);
    if (response) context_.pace.note_success(sent, context_.upstream.clock.now() - began);
    if (response || !response.error().is_of_network()) return response;
    Failure failure = response.error();
    failure.made_progress = context_.pace.note_break(sent) && may_stage();
    return failure;
  }

  const Work& work_;
  JobContext& context_;
  const Request& delta_;
  const Request* const plain_;
  const std::string key_;
  std::optional<PendingUpload> scratch_;
  std::uint64_t staged_ = 0;  // bytes
  std::uint64_t parts_ = 0;
  bool has_staged_ = false;  // or has tried to
  std::string etag_;
};

}  // namespace

Outcome<std::string> send_resumably(const Work& work, const Request& delta, const Request* plain) {
  return StagedUpload(work, delta, plain).run();
}

}  // namespace gabion::sync::remote
