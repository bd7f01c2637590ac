// Connection sends one HTTP request at a time with libcurl, and keeps the socket between them. A request always verifies the
// certificate, and never follows redirections. It belongs to one thread; only interrupt() and resume() may be called from others.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "client/sync/remote/body.h"
#include "client/sync/remote/failure.h"
#include "client/sync/remote/server.h"
#include "client/sync/remote/traffic.h"

namespace gabion::sync::remote {

inline constexpr std::size_t kResponseBytesMax = 4 * MiB;

struct Response {
  int status = 0;
  std::string etag;
  std::string revision;
  std::string location;
  std::string date;
  std::string body;
  std::string range;    // Content-Range
  std::string access;   // x-gabion-access
  std::string account;  // x-gabion-account
};

struct Request {
  Request(std::string verb, std::string encoded_path, Access kind)
      : method(std::move(verb)), path(std::move(encoded_path)), access(kind) {}

  std::string method;
  std::string path;
  Access access;
  std::map<std::string, std::string> query;
  std::map<std::string, std::string> headers;  // names in lower case
  Body body;
  bool obeys_limits = false;
  bool announces_body = true;  // a large one, with "Expect: 100-continue"; otherwise only after a failure
  Duration stall_timeout = std::chrono::seconds(60);
  std::function<void(std::uint64_t)> on_sent;  // with the bytes of the body so far
  // If set, it gets the body of a 2xx response, piece by piece and without a limit.
  std::function<Outcome<>(const Response&, ByteView)> receive;

  std::string query_text() const;  // in the canonical form of SigV4
};

struct PeerCertificate {
  std::string subject;
  std::string issuer;
  std::string pem;
};

class Connection {
 public:
  // These must outlive it.
  Connection(const Server& server, Traffic& traffic, const Clock& clock);
  ~Connection();

  // `head` has all header lines, each ending in CRLF. A response is no failure, whatever its status.
  Outcome<Response> perform(const Request& request, std::string_view head);
  // What the server presents in a TLS handshake. No request is sent, and the socket is not kept.
  Outcome<std::vector<PeerCertificate>> fetch_unverified_chain();
  // Frees the socket and the buffers until the next request.
  void close();

  // Until resume(), perform() fails with Errc::cancelled and sleep() returns false, both at once.
  void interrupt();
  void resume() { is_interrupted_ = false; }
  bool is_interrupted() const { return is_interrupted_; }
  bool sleep(Duration duration);

 private:
  struct Handles;
  struct Exchange;

  Outcome<> make_handles();

  const Server& server_;
  Traffic& traffic_;
  const Clock& clock_;
  std::atomic<bool> is_interrupted_ = false;
  std::mutex mutex_;  // for the sleep, and for the pointer to the handles
  std::condition_variable wakeup_;
  std::unique_ptr<Handles> handles_;
  bool has_failed_ = false;  // the last request
};

}  // namespace gabion::sync::remote
