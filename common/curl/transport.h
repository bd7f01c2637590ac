// Transport sends HTTP requests to servers outside of the cluster. curl::Client (client.h) is the real one; a test derives its
// own and overrides open(), usually with whole_response(). Thread-safe; every task resumes on the caller's executor.
//
// Any status is a response, not an error. The errors, whose texts name the host and the cause:
//   invalid      the URL or a header is malformed, or a CA, certificate or key file cannot be used
//   denied       the server's certificate is not trusted, or all its addresses are out of reach
//   unavailable  no address, no connection, or the connection broke; the request may have been carried out
//   deadline     one of the request's time limits is over
//   too_large    the response's head, or for fetch() its body, is over the limit
//   cancelled    Request::stopping said so
// An error of Request::source is returned as it is.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/net/tcp.h"
#include "common/result.h"
#include "common/task.h"

namespace gabion::curl {

struct Header {
  std::string name;
  std::string value;
};

// Gives the next piece of a request's body, of any size, and an empty piece at the end. It is called on the caller's executor,
// one call at a time, when the previous piece is nearly sent. It is not called again once the server has refused the request.
// Pieces own their memory. The last piece is sent only after the source has ended without an error.
using BodySource = std::function<task<Result<Bytes>>()>;

struct Request {
  Request() = default;
  std::string method = "GET";
  std::string url;              // http or https, already percent-encoded; path and query are sent as they are
  std::vector<Header> headers;  // Host and User-Agent are added unless given, Content-Length always; nothing else is
  std::string body;             // unless there is a source
  BodySource source;
  std::optional<std::uint64_t> source_length;  // the source must give exactly this much; without it the body is sent chunked

  std::size_t response_max = 256 * KiB;  // for fetch(); with 0 the body is dropped
  // For the whole exchange, the response's body included. Without it, the client's Options::time.
  std::optional<Duration> time;
  // With Reach::internet only public addresses are connected to, and no proxy is used.
  net::Reach reach = net::Reach::everywhere;
  // How many redirects are followed, never from https to http. All headers but Authorization and Cookie go to the next server
  // too. Not for requests with a source.
  unsigned redirects = 0;
  // Polled from another thread, about 20 times a second, until the response is read or destroyed.
  std::function<bool()> stopping;
  // Gets the number of bytes of `source` each time that some are sent. Called on another thread, and must not block.
  std::function<void(std::size_t)> on_sent;
};

struct Response {
  Response() = default;
  std::string_view get(std::string_view name) const;  // the first header of this lower-case name; empty when absent

  unsigned status = 0;
  std::vector<Header> headers;  // names in lower case
  std::string body;             // as sent: a Content-Encoding is not undone
};

// A response whose body is still arriving. The server is held back while about 1 MiB waits to be read. Destroying the stream
// before the end closes the connection. Used by one task at a time, and destroyed before its transport.
class ResponseStream {
 public:
  virtual ~ResponseStream() = default;
  virtual const Response& head() const = 0;  // without the body
  // The next piece; empty at the end. A body that is cut short ends with an error.
  virtual task<Result<Bytes>> read() = 0;
};

class Transport {
 public:
  virtual ~Transport() = default;
  // Sends the request, and returns when the response's head has come.
  virtual task<Result<std::unique_ptr<ResponseStream>>> open(Request request) = 0;
  // open(), and then the whole body.
  task<Result<Response>> fetch(Request request);
};

// The head and the rest of the body. too_large over `body_max`.
task<Result<Response>> read_whole(ResponseStream& stream, std::size_t body_max);
// A stream of a response that is in memory.
std::unique_ptr<ResponseStream> whole_response(Response response);

}  // namespace gabion::curl
