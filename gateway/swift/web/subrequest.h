// Subrequest is a request that the front sends to the core on behalf of a client's request. Its response is either relayed to
// the client, with edited headers, or captured. It runs on the parent's executor, and the parent must outlive it. Subrequests
// without a filter may run concurrently if they have no body, or are batched.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "gateway/http/exchange.h"

namespace gabion::gateway::swift::front {

struct Reply {
  // Names are compared without regard to case.
  std::string_view get(std::string_view name) const;
  void set(std::string_view name, std::string value);
  bool ok() const { return status / 100 == 2; }

  int status = 500;  // also if the core sent nothing
  std::vector<http::Header> headers;
  std::optional<std::uint64_t> length;  // announced, also for HEAD
  std::string body;                     // if captured
};

// A request without a body that keeps only the parent's client, host and token, and S3's headers, which the core may refuse.
http::RequestHead derive_head(const http::RequestHead& parent, std::string method, std::string target);
// Sends a captured reply.
task<void> send_reply(http::Exchange& exchange, Reply reply);

class Subrequest final : public http::Exchange {
 public:
  static constexpr std::size_t kCapturedMax = 16 * MiB;
  // Yields the request body as read_body() does.
  using Source = std::function<task<Result<ByteView>>()>;
  // May edit the status and headers. Returns true to relay the response.
  using Filter = std::function<bool(Reply&)>;

  Subrequest(http::Exchange& parent, http::RequestHead head, Filter filter = nullptr, Source source = nullptr)
      : parent_(parent), head_(std::move(head)), filter_(std::move(filter)), source_(std::move(source)) {}
  static Source body_of(http::Exchange& parent) {
    return [&parent] { return parent.read_body(); };
  }

  void set_batched() { batched_ = true; }  // see Context. Its source must not use the parent
  bool relayed() const { return relayed_; }
  Reply& reply() { return reply_; }

  const http::RequestHead& head() const override { return head_; }
  Context context() const override {
    Context ctx = parent_.context();
    ctx.batched = batched_;
    return ctx;
  }
  const std::string& request_id() const override { return parent_.request_id(); }
  const std::string& host_id() const override { return parent_.host_id(); }
  task<Result<ByteView>> read_body() override;
  task<Result<void>> reserve_memory(http::BodyMemoryUse use, std::size_t bytes) override {
    return parent_.reserve_memory(use, bytes);
  }
  http::ResponseAccount* response_account() override { return parent_.response_account(); }
  const std::vector<http::Header>& trailers() const override { return no_trailers_; }
  void set_header(std::string_view name, std::string_view value) override;
  task<Result<void>> respond(int status, std::string body) override;
  task<Result<void>> begin(int status, std::uint64_t content_length) override;
  task<Result<void>> begin_chunked(int status) override;
  task<Result<void>> write(Bytes piece) override;
  task<Result<void>> end_chunked() override;
  bool responded() const override { return status_ != 0; }
  int status() const override { return status_; }
  void set_tenant(std::string_view name) override { parent_.set_tenant(name); }
  // The parent has one place in the rounds, which concurrent subrequests cannot share.
  task<void> wait_for_round() override {
    return filter_ || (source_ && !batched_) ? parent_.wait_for_round() : Exchange::wait_for_round();
  }
  std::uint64_t bytes_in() const override { return bytes_in_; }
  std::uint64_t bytes_out() const override { return relayed_ ? parent_.bytes_out() : reply_.body.size(); }

 private:
  bool start(int status, std::optional<std::uint64_t> length);

  http::Exchange& parent_;
  const http::RequestHead head_;
  const Filter filter_;
  const Source source_;
  const std::vector<http::Header> no_trailers_;
  Reply reply_;
  std::uint64_t bytes_in_ = 0;
  int status_ = 0;  // as the core sent it
  bool relayed_ = false;
  bool batched_ = false;
};

}  // namespace gabion::gateway::swift::front
