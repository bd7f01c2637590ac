// The Exchange of a session: one object, used anew for each request of the connection. Reads the body from
// the parser and the stream, writes the response, and knows afterwards whether the connection can go on.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/net/byte_stream.h"
#include "gateway/http/exchange.h"
#include "gateway/http/input_buffer.h"
#include "gateway/http/parser.h"
#include "gateway/http/response_memory.h"
#include "gateway/http/session_host.h"
#include "gateway/http/shares.h"

namespace gabion::gateway::http {

class SessionExchange final : public Exchange {
 public:
  SessionExchange(SessionHost& host, net::ByteStream& stream, InputBuffer& input, RequestParser& parser);

  // --- For the session ---
  // Forgets the last request. The parser then fills new_head().
  void reset();
  RequestHead& new_head() { return head_; }
  // The client of the connection, from a PROXY protocol header. `terminated_tls`: the proxy decrypted the client's TLS.
  void set_sender(std::string peer, bool terminated_tls);
  // Once the head is complete: sets its client. The request must be refused if that fails.
  std::optional<Refusal> identify_client();
  // The head is complete: gives the request its ids.
  void start(bool draining);
  // The response says "Connection: close" unless its head is composed already.
  void drain() { draining_ = true; }
  // The connection is needed for others. What is left of the body is not waited for, and its reader told so (exhausted); an
  // answer that is under way is cut off.
  void give_way();
  // How long the client of this request was waited for, beyond what its bytes take at a usual pace.
  Duration lost_time() const;
  void set_share(Shares::Share* share) { share_ = share; }
  // From here to finish() the request takes part in the rounds of its thread.
  void join_rounds(Rounds::Party party) { visit_.emplace(host_.rounds(), party); }
  // Or, in place of that, in its stages until it is answered. Whether it should let others run before it is handled.
  bool join_stages() {
    staged_ = true;
    return host_.stages().begin(this);
  }
  // Answers what never reached a handler, and closes.
  task<void> refuse(int status, std::string_view code, std::string_view message);
  // After the handler: throws away what it left of the body. Whether the connection can take another request.
  task<bool> finish();

  // --- Exchange ---
  const RequestHead& head() const override { return head_; }
  Context context() const override { return context_; }
  const std::string& request_id() const override { return request_id_; }
  const std::string& host_id() const override { return host_.host_id(); }
  task<Result<ByteView>> read_body() override;
  task<Result<void>> reserve_memory(BodyMemoryUse use, std::size_t bytes) override;
  ResponseAccount* response_account() override { return &account_; }
  const std::vector<Header>& trailers() const override { return parser_.trailers(); }
  void set_header(std::string_view name, std::string_view value) override;
  task<Result<void>> respond(int status, std::string body) override;
  task<Result<void>> begin(int status, std::uint64_t content_length) override;
  task<Result<void>> write(Bytes piece) override;
  task<Result<void>> begin_chunked(int status) override;
  task<Result<void>> end_chunked() override;
  bool responded() const override { return status_ != 0; }
  void set_tenant(std::string_view name) override {
    if (share_ != nullptr) share_->prove(name);
    account_.set_tenant(name);
  }
  task<void> wait_for_round() override { return visit_ ? visit_->wait() : Exchange::wait_for_round(); }
  int status() const override { return status_; }
  std::uint64_t bytes_in() const override { return bytes_in_; }
  std::uint64_t bytes_out() const override { return bytes_out_; }

 private:
  // Whether a body must keep up a rate, or end by a moment.
  struct BodyPace {
    Duration waited{};
    std::uint64_t bytes = 0;
  };
  // Time that the client takes.
  struct ClientTime {
    TimePoint since = TimePoint::max();  // max: it is not waited for
    Duration before{};
    std::uint64_t bytes = 0;
  };
  void wait_for_client() { client_time_.since = host_.clock().now(); }
  Duration end_waiting(std::uint64_t bytes);
  task<Result<ByteView>> next_piece();
  std::size_t read_capacity();
  task<Result<void>> receive();
  task<Result<void>> send(std::span<const ByteView> pieces);
  task<Result<void>> send_head_with(ByteView first);
  task<Result<void>> respond_with_error(int status, std::string_view code, std::string_view message);
  task<bool> drain_body();
  task<void> linger();
  void make_ids();
  task<Result<void>> send_chunk(ByteView data);
  void compose_head(int status, std::optional<std::uint64_t> content_length);
  bool must_close() const;
  bool sends_body() const;
  Error fail_body(Errc code, std::string text);

  SessionHost& host_;
  net::ByteStream& stream_;
  InputBuffer& input_;
  RequestParser& parser_;

  std::string sender_;  // of the connection; a trusted proxy may name another client in each request
  bool terminated_tls_ = false;
  RequestHead head_;
  std::vector<std::shared_ptr<void>> reserved_memory_;
  ResponseAccount account_{host_.responses()};
  Context context_;
  std::string request_id_;
  std::string header_lines_, last_header_lines_;  // see ResponseHead
  std::string out_;                // the head of the response, until it is sent
  std::uint64_t body_length_ = 0;  // announced
  std::uint64_t bytes_in_ = 0;
  std::uint64_t bytes_out_ = 0;
  BodyPace pace_;
  ClientTime client_time_;
  Shares::Share* share_ = nullptr;  // of the connection
  std::optional<Rounds::Visit> visit_;
  TimePoint drain_deadline_ = TimePoint::max();
  int status_ = 0;
  bool await_continue_ = false;  // the client waits for 100 Continue before it sends the body
  bool body_failed_ = false;
  bool write_failed_ = false;
  bool close_ = false;     // said so, or must
  bool draining_ = false;  // the server is stopping
  bool gives_way_ = false;
  bool staged_ = false;
  bool open_ended_ = false;  // between begin_chunked() and end_chunked()
};

}  // namespace gabion::gateway::http
