// Transfer is one request as a libcurl handle: its options, its callbacks, its time limits and the meaning of its errors. Made on
// any thread, then used by the engine's alone. For common/curl alone.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>

#include "common/curl/client.h"
#include "common/curl/library.h"
#include "common/curl/pipe.h"
#include "common/curl/url.h"

struct ssl_ctx_st;

namespace gabion::curl {

class Transfer {
 public:
  // `request` has neither source nor `stopping`: those belong to the pipe, from which a `streamed` body comes. The library, the
  // options and the clock outlive the transfer.
  Transfer(const Library& lib, const Options& options, Clock& clock, Url url, Request request, bool streamed,
           std::shared_ptr<Pipe> pipe);
  ~Transfer();
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  bool verifies_certificate() const { return url_.secure && !options_.insecure && options_.pins.empty(); }
  // `trust` is nullptr unless verifies_certificate().
  Result<CURL*> prepare(ssl_ctx_st* trust);
  // Resumes what waited for the task. An error: the transfer is to be ended with it.
  Result<void> attend();
  Result<void> outcome_of(CURLcode code) const;
  void finish(Result<void> outcome);

 private:
  template <class Value>
  void set(CURLoption option, Value value);
  Result<void> set_headers();
  void set_method();
  void set_route();
  void set_tls();
  std::string peer() const;

  bool take_header(std::string_view line);
  std::size_t take_body(std::string_view piece);
  std::size_t give_body(MutableBytes room);
  int rewind(curl_off_t offset);
  curl_socket_t open_socket(const curl_sockaddr& address);
  CURLcode set_up_context(ssl_ctx_st* context);

  const Library& lib_;
  const Options& options_;
  Clock& clock_;
  const Url url_;
  const Request request_;
  const bool streamed_;
  const std::shared_ptr<Pipe> pipe_;
  const TimePoint begun_;

  CURL* easy_ = nullptr;
  curl_slist* header_lines_ = nullptr;
  ssl_ctx_st* trust_ = nullptr;
  CURLcode setup_ = CURLE_OK;  // the first option that was refused
  std::array<char, CURL_ERROR_SIZE> detail_{};
  std::optional<Error> failure_;  // why a callback ended the transfer
  bool proxied_ = false;
  bool passed_address_ = false, refused_address_ = false;

  TimePoint moved_;  // when a byte last did
  std::uint64_t sent_ = 0;
  bool send_paused_ = false, receive_paused_ = false;
  Response head_;
  std::size_t head_bytes_ = 0;
  bool head_done_ = false;
};

}  // namespace gabion::curl
