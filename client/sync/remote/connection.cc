#include "client/sync/remote/connection.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "client/sync/feed.h"
#include "client/sync/remote/windows/transport.h"
#include "common/check.h"
#include "common/encoding.h"
#include "common/system_cas.h"
#include "common/text.h"

namespace gabion::sync::remote {
namespace {

constexpr std::size_t kHeadBytesMax = 128 * KiB;
constexpr long kBufferBytes = 128 * KiB;
constexpr long kConnectSeconds = 15;
// A larger body waits for "100 Continue", so that it is not sent only to be refused.
constexpr std::uint64_t kUnannouncedBytesMax = 1 * MiB;

Failure explain_transport(const Server& server, CURLcode code, std::string_view detail) {
  const std::string& origin = server.origin;
  const std::string said = printable(detail.empty() ? curl_easy_strerror(code) : detail);
  switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST:
      return transient(fmt::format("The host of {} cannot be found. Check the address and the network.", origin));
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_CONNECT:
      return transient(
          fmt::format("{} cannot be reached. Check the network, the port and that the server runs. ({})", origin, said));
    case CURLE_PEER_FAILED_VERIFICATION: {
      Failure failure(Errc::unavailable, fmt::format("The certificate of {} is not trusted. If a private CA issued it, run "
                                                     "\"gabion-sync trust {}\", or give the CA's file with \"gabion-sync config "
                                                     "ca-file\". If this network has a sign-in page, open it in a browser. ({})",
                                                     origin, origin, said));
      failure.reason = kUntrustedCertificate;
      return failure;
    }
    case CURLE_SSL_CACERT_BADFILE:
      return {Errc::unavailable, fmt::format("The CA file cannot be read or has no PEM certificate. "
                                             "Choose one with: gabion-sync config ca-file FILE ({})",
                                             said)};
    case CURLE_SSL_CONNECT_ERROR:
      return transient(fmt::format("TLS with {} failed. Check the port; a server without TLS needs http://. ({})", origin, said));
    case CURLE_GOT_NOTHING:
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      return transient(fmt::format("{} gave no HTTP response. Check the port; a server with TLS needs https://.", origin));
    default: return transient(fmt::format("The connection to {} failed. ({})", origin, said));
  }
}

}  // namespace

std::string Request::query_text() const {
  std::string text;
  for (const auto& [name, value] : query) {
    text.append(text.empty() ? "" : "&").append(name).append("=");
    percent_append(text, value, Slash::encode);
  }
  return text;
}

// The multi handle keeps the socket, and lets another thread end a wait.
struct Connection::Handles {
  std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi{curl_multi_init(), curl_multi_cleanup};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy{curl_easy_init(), curl_easy_cleanup};
};

// One request and its response.
struct Connection::Exchange {
  Connection& connection;
  const Request& request;
  CURL* const easy = connection.handles_->easy.get();
  CURLM* const multi = connection.handles_->multi.get();
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> lines{nullptr, curl_slist_free_all};
  std::array<char, CURL_ERROR_SIZE> detail{};
  TimePoint active_at = connection.clock_.now();
  std::uint64_t sent = 0;
  std::size_t head_bytes = 0;
  Response response = {};
  std::optional<Failure> failure = {};

  ~Exchange() {
    curl_multi_remove_handle(multi, easy);
    curl_easy_reset(easy);
  }

  void add_line(std::string_view line) {
    if (!line.empty()) lines.reset(curl_slist_append(lines.release(), std::string(line).c_str()));
  }

  void set_route() const {
    const Server& server = connection.server_;
    const std::string query = request.query_text();
    curl_easy_setopt(easy, CURLOPT_URL, (server.origin + request.path + (query.empty() ? "" : "?") + query).c_str());
    curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);  // an interruption does not wait for the resolver
    if (!server.proxy.empty()) {
      curl_easy_setopt(easy, CURLOPT_PROXY, server.proxy == "none" ? "" : server.proxy.c_str());
      curl_easy_setopt(easy, CURLOPT_NOPROXY, "");
    }
#ifdef _WIN32
    // Schannel otherwise rejects a private CA that publishes no revocation list.
    curl_easy_setopt(easy, CURLOPT_SSL_OPTIONS, static_cast<long>(CURLSSLOPT_REVOKE_BEST_EFFORT));
    if (server.ca_file.empty() && server.origin.starts_with("https://")) {
      curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_connected);
      curl_easy_setopt(easy, CURLOPT_PREREQDATA, this);
    }
#else
    curl_easy_setopt(easy, CURLOPT_CAINFO, system_ca_file());
    curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, system_ca_file());
#endif
    // Except on Windows, the system's authorities stay trusted through the default CURLOPT_CAPATH.
    if (server.ca_file.empty()) return;
    curl_easy_setopt(easy, CURLOPT_CAINFO, server.ca_file.c_str());
    curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, server.ca_file.c_str());
  }

  void set_message(std::string_view head) {
    for (const std::string_view line : split(head, '\n')) add_line(line.substr(0, line.find('\r')));
    // A refusal in the middle of a body can look like a broken connection.
    const bool announces = request.announces_body || connection.has_failed_;
    add_line(announces && request.body.size() > kUnannouncedBytesMax ? "Expect: 100-continue" : "Expect:");
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, lines.get());
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "gabion-sync");
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request.method.c_str());
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, detail.data());
    curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, kBufferBytes);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, this);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, this);
    if (request.method != "PUT" && request.method != "POST") return;
    curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(easy, CURLOPT_UPLOAD_BUFFERSIZE, kBufferBytes);
    curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    curl_easy_setopt(easy, CURLOPT_READFUNCTION, on_room);
    curl_easy_setopt(easy, CURLOPT_READDATA, this);
    curl_easy_setopt(easy, CURLOPT_SEEKFUNCTION, on_seek);
    curl_easy_setopt(easy, CURLOPT_SEEKDATA, this);
  }

  Outcome<Response> run() {
    curl_multi_add_handle(multi, easy);
    for (int running = 1;;) {
      if (connection.is_interrupted()) return interrupted();
      const CURLMcode code = curl_multi_perform(multi, &running);
      if (code != CURLM_OK) return transient(fmt::format("The request cannot be sent. ({})", curl_multi_strerror(code)));
      if (running == 0) break;
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(active_at + request.stall_timeout - connection.clock_.now());
      if (left.count() <= 0) return transient(fmt::format("{} has stopped responding.", connection.server_.origin));
#ifdef _WIN32
      await_sockets(multi, static_cast<int>(left.count()));
#else
      curl_multi_poll(multi, nullptr, 0, static_cast<int>(left.count()), nullptr);
#endif
    }
    if (failure) return *std::move(failure);
    int queued = 0;
    const CURLMsg* const message = curl_multi_info_read(multi, &queued);
    const CURLcode code = message ? message->data.result : CURLE_FAILED_INIT;
    read_head();
    // A server that refuses a request may close the connection before the body is sent.
    if (code == CURLE_OK || (code == CURLE_SEND_ERROR && response.status >= 400)) return std::move(response);
    long of_proxy = 0;
    curl_easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &of_proxy);
    if (of_proxy == 407) return explain_foreign(connection.server_.origin, 407, {});
    return explain_transport(connection.server_, code, detail.data());
  }

  Outcome<std::vector<PeerCertificate>> read_chain() {
    set_route();
    curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(easy, CURLOPT_CERTINFO, 1L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, static_cast<curl_prereq_callback>(nullptr));
    TRY_OK(run());
    const curl_certinfo* sent_chain = nullptr;
    curl_easy_getinfo(easy, CURLINFO_CERTINFO, &sent_chain);
    std::vector<PeerCertificate> chain(sent_chain != nullptr ? static_cast<std::size_t>(sent_chain->num_of_certs) : 0);
    for (std::size_t i = 0; i < chain.size(); ++i) {
      for (const curl_slist* field = sent_chain->certinfo[i]; field != nullptr; field = field->next) {
        const std::string_view text = field->data, value = text.substr(text.find(':') + 1);
        if (text.starts_with("Subject:")) chain[i].subject = value;
        if (text.starts_with("Issuer:")) chain[i].issuer = value;
        if (text.starts_with("Cert:")) chain[i].pem = value;
      }
    }
    return chain;
  }

  std::string header(const char* name) const {
    curl_header* found = nullptr;
    return curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &found) == CURLHE_OK ? found->value : "";
  }

  void read_head() {
    if (response.status != 0) return;
    long status = 0;
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    response.status = static_cast<int>(status);
    response.etag = header("etag");
    response.revision = header("x-gabion-revision");
    response.location = header("location");
    if (status == 206) response.range = header("content-range");
    response.date = header("date");
    response.access = header("x-gabion-access");
    response.account = header("x-gabion-account");
  }

  Outcome<> account_for(Direction direction, std::size_t bytes) {
    if (request.obeys_limits)
      connection.traffic_.await_turn(direction, bytes, [this](Duration d) { return connection.sleep(d); });
    if (connection.is_interrupted()) return interrupted();
    connection.traffic_.count(direction, bytes);
    active_at = connection.clock_.now();
    return {};
  }

  Outcome<> take(ByteView bytes) {
    read_head();
    TRY_OK(account_for(Direction::down, bytes.size()));
    if (request.receive && response.status / 100 == 2) return request.receive(response, bytes);
    if (response.body.size() + bytes.size() > kResponseBytesMax) {
      return Failure(Errc::unavailable, fmt::format("The server's response is larger than {}.", format_size(kResponseBytesMax)));
    }
    response.body.append(as_text(bytes));
    return {};
  }

  Outcome<std::size_t> give(MutableBytes room) {
    std::size_t length = std::min<std::uint64_t>(room.size(), request.body.size() - sent);
    if (request.obeys_limits) length = connection.traffic_.portion(Direction::up, length);
    TRY_OK(request.body.read(sent, room.first(length)));
    TRY_OK(account_for(Direction::up, length));
    sent += length;
    if (request.on_sent) request.on_sent(sent);
    return length;
  }

#ifdef _WIN32
  static int on_connected(void* pointer, char* /*remote*/, char* /*local*/, int /*remote_port*/, int /*local_port*/) {
    Exchange& self = *static_cast<Exchange*>(pointer);
    if (is_peer_trusted(self.easy)) return CURL_PREREQFUNC_OK;
    self.failure = explain_transport(self.connection.server_, CURLE_PEER_FAILED_VERIFICATION, "Windows rejects it");
    return CURL_PREREQFUNC_ABORT;
  }
#endif

  static std::size_t on_header(char* /*line*/, std::size_t /*one*/, std::size_t length, void* pointer) {
    Exchange& self = *static_cast<Exchange*>(pointer);
    self.head_bytes += length;
    if (self.head_bytes <= kHeadBytesMax) return length;
    self.failure = malformed_response();
    return CURL_WRITEFUNC_ERROR;
  }

  static std::size_t on_data(char* data, std::size_t /*one*/, std::size_t length, void* pointer) {
    Exchange& self = *static_cast<Exchange*>(pointer);
    const Outcome<> taken = self.take(as_bytes(std::string_view(data, length)));
    if (!taken) self.failure = taken.error();
    return taken ? length : CURL_WRITEFUNC_ERROR;
  }

  static std::size_t on_room(char* data, std::size_t /*one*/, std::size_t length, void* pointer) {
    Exchange& self = *static_cast<Exchange*>(pointer);
    const Outcome<std::size_t> given = self.give(std::as_writable_bytes(std::span(data, length)));
    if (!given) self.failure = given.error();
    return given ? *given : CURL_READFUNC_ABORT;
  }

  // libcurl starts over when the server has closed a socket that was kept. After a break in a large body, the caller decides.
  static int on_seek(void* pointer, curl_off_t offset, int origin) {
    Exchange& self = *static_cast<Exchange*>(pointer);
    if (offset != 0 || origin != SEEK_SET) return CURL_SEEKFUNC_CANTSEEK;
    if (self.sent > kUnannouncedBytesMax) {
      self.failure = transient(fmt::format("The connection to {} broke.", self.connection.server_.origin));
      return CURL_SEEKFUNC_FAIL;
    }
    self.sent = 0;
    return CURL_SEEKFUNC_OK;
  }
};

Connection::Connection(const Server& server, Traffic& traffic, const Clock& clock)
    : server_(server), traffic_(traffic), clock_(clock) {
  static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  GABION_CHECK(initialized == CURLE_OK, "libcurl must start");
}

Connection::~Connection() = default;

Outcome<> Connection::make_handles() {
  if (handles_) return {};
  auto handles = std::make_unique<Handles>();
  if (!handles->multi || !handles->easy) return transient("There is not enough memory for a connection.");
  const std::lock_guard lock(mutex_);
  handles_ = std::move(handles);
  return {};
}

Outcome<std::vector<PeerCertificate>> Connection::fetch_unverified_chain() {
  close();
  TRY_OK(make_handles());
  auto chain = Exchange{*this, Request("GET", "/", Access::none)}.read_chain();
  close();
  return chain;
}

Outcome<Response> Connection::perform(const Request& request, std::string_view head) {
  TRY_OK(make_handles());
  Exchange exchange{*this, request};
  exchange.set_route();
  exchange.set_message(head);
  Outcome<Response> response = exchange.run();
  has_failed_ = !response;
  return response;
}

void Connection::close() {
  const std::lock_guard lock(mutex_);
  handles_.reset();
}

void Connection::interrupt() {
  const std::lock_guard lock(mutex_);
  is_interrupted_ = true;
  wakeup_.notify_all();
  if (handles_) curl_multi_wakeup(handles_->multi.get());
}

bool Connection::sleep(Duration duration) {
  std::unique_lock lock(mutex_);
  return !wakeup_.wait_for(lock, duration, [this] { return is_interrupted(); });
}

}  // namespace gabion::sync::remote
