#include "common/curl/client.h"

#include <fmt/format.h>

#include <utility>

#include "common/curl/engine.h"
#include "common/net/tls.h"
#include "common/text.h"

namespace gabion::curl {
namespace {

// The task's end of a pipe. It feeds the request's body whenever it waits for the response.
class PipeStream final : public ResponseStream {
 public:
  explicit PipeStream(Engine& engine) : engine_(engine) {}
  ~PipeStream() override { abandon(); }

  task<Result<void>> start(Url url, Request request) {
    source_ = std::exchange(request.source, nullptr);
    length_ = request.source_length;
    pipe_->stopping = std::exchange(request.stopping, nullptr);
    CO_CHECK(engine_.submit(std::move(url), std::move(request), source_ != nullptr, pipe_));
    submitted_ = true;
    for (;;) {
      {
        const std::lock_guard lock(pipe_->mutex);
        if (pipe_->head) {
          head_ = *pipe_->head;
          co_return Result<void>();
        }
        if (pipe_->outcome) co_return *pipe_->outcome;
      }
      CO_CHECK(co_await feed_or_wait());
    }
  }

  const Response& head() const override { return head_; }

  task<Result<Bytes>> read() override {
    for (;;) {
      const auto piece = std::make_shared<std::string>();
      {
        const std::lock_guard lock(pipe_->mutex);
        piece->swap(pipe_->download);
        if (piece->empty() && pipe_->outcome) {
          CO_CHECK(*pipe_->outcome);
          co_return Bytes();
        }
      }
      if (piece->size() >= kDownloadAhead) engine_.wake();
      const ByteView view = as_bytes(*piece);
      if (!view.empty()) co_return Bytes(std::shared_ptr<const std::byte>(piece, view.data()), view);
      CO_CHECK(co_await feed_or_wait());
    }
  }

 private:
  task<Result<void>> feed_or_wait() {
    if (!wants_body()) {
      co_await pipe_->changed.wait();
      co_return Result<void>();
    }
    auto fed = co_await feed();
    if (!fed) abandon();
    co_return fed;
  }

  bool wants_body() const {
    const std::lock_guard lock(pipe_->mutex);
    return source_ && !pipe_->upload_ended && !pipe_->abandoned && !pipe_->is_refused() && pipe_->upload_bytes < kUploadAhead;
  }

  task<Result<void>> feed() {
    CO_TRY(Bytes piece, co_await source_());
    given_ += piece.size();
    bool ended = piece.empty();
    // The last piece waits until the source has ended well: a source may verify its content only then.
    if (!ended && given_ == length_) {
      CO_TRY(const Bytes beyond, co_await source_());
      given_ += beyond.size();
      ended = true;
    }
    if (length_ && (ended ? given_ != *length_ : given_ > *length_)) {
      co_return Error(Errc::invalid, fmt::format("the request's body has {} bytes instead of {}", given_, *length_));
    }
    {
      const std::lock_guard lock(pipe_->mutex);
      pipe_->upload_ended = ended;
      pipe_->upload_bytes += piece.size();
      if (!piece.empty()) pipe_->upload.push_back(std::move(piece));
    }
    engine_.wake();
    co_return Result<void>();
  }

  void abandon() {
    {
      const std::lock_guard lock(pipe_->mutex);
      pipe_->abandoned = true;
      pipe_->stopping = nullptr;
      pipe_->upload.clear();
      pipe_->upload_bytes = 0;
      pipe_->upload_ended = false;
      if (!submitted_ || pipe_->outcome) return;
    }
    engine_.wake();
  }

  Engine& engine_;
  const std::shared_ptr<Pipe> pipe_ = std::make_shared<Pipe>();
  BodySource source_;
  std::optional<std::uint64_t> length_;
  std::uint64_t given_ = 0;
  bool submitted_ = false;
  Response head_;
};

// Whether the same request is to be sent elsewhere.
bool is_redirect(const Response& response, std::string_view method) {
  if (response.get("location").empty()) return false;
  const bool only_reads = method == "GET" || method == "HEAD";
  return response.status == 307 || response.status == 308 || (only_reads && response.status >= 301 && response.status <= 303);
}

bool is_credential(const Header& header) {
  return equals_ignoring_case(header.name, "authorization") || equals_ignoring_case(header.name, "cookie");
}

}  // namespace

Client::Client(Clock& clock, Options options) : engine_(std::make_unique<Engine>(clock, std::move(options))) {}

Client::~Client() = default;

task<Result<std::unique_ptr<ResponseStream>>> Client::open(Request request) {
  CO_TRY(Url url, Url::parse(request.url));
  const std::string method = request.method;
  for (unsigned left = request.source ? 0 : request.redirects;; --left) {
    auto stream = std::make_unique<PipeStream>(*engine_);
    Request attempt = left == 0 ? std::exchange(request, Request()) : request;
    CO_CHECK(co_await stream->start(url, std::move(attempt)));
    if (left == 0 || !is_redirect(stream->head(), method)) co_return std::unique_ptr<ResponseStream>(std::move(stream));
    CO_TRY(Url next, Url::parse(url.text, std::string(stream->head().get("location"))));
    // Plain http is private only within this machine.
    if (!next.secure && (url.secure || (url.is_loopback() && !next.is_loopback()))) {
      co_return Error(Errc::denied, fmt::format("{} redirects to plain http at {}", url.authority(), next.authority()));
    }
    if (next.authority() != url.authority()) std::erase_if(request.headers, is_credential);
    url = std::move(next);
  }
}

Result<void> check(const Options& options) {
  if (options.ca_file.empty() && options.ca_text.empty() && options.certificate_file.empty() && options.key_file.empty()) {
    return {};
  }
  TRY(const auto context, net::make_web_context(options.ca_file, options.ca_text));
  return net::use_client_certificate(context.get(), options.certificate_file, options.key_file);
}

}  // namespace gabion::curl
