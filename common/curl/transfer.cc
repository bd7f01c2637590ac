#include "common/curl/transfer.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <system_error>
#include <utility>

#include "common/net/tls.h"
#include "common/text.h"

namespace gabion::curl {
namespace {

constexpr std::size_t kHeadBytesMax = 128 * KiB;
// CURLE_TOO_LARGE, which the headers of libcurl 7.88 lack. Later versions limit the size and the number of headers themselves.
constexpr int kCurlTooLarge = 100;
constexpr long kCurlBufferBytes = 256 * KiB;

std::string seconds_of(Duration duration) { return fmt::format("{:g} s", std::chrono::duration<double>(duration).count()); }

const char* https_proxy() {
  for (const char* const name : {"https_proxy", "HTTPS_PROXY"}) {
    if (const char* const value = std::getenv(name); value != nullptr && *value != '\0') return value;
  }
  return nullptr;
}

bool is_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~' && c != ':' && c != ';'; });
}

}  // namespace

Transfer::Transfer(const Library& lib, const Options& options, Clock& clock, Url url, Request request, bool streamed,
                   std::shared_ptr<Pipe> pipe)
    : lib_(lib),
      options_(options),
      clock_(clock),
      url_(std::move(url)),
      request_(std::move(request)),
      streamed_(streamed),
      pipe_(std::move(pipe)),
      begun_(clock.now()),
      moved_(begun_) {}

Transfer::~Transfer() {
  lib_.easy_cleanup(easy_);
  lib_.slist_free_all(header_lines_);
}

// --- Options ---

template <class Value>
void Transfer::set(CURLoption option, Value value) {
  if (setup_ == CURLE_OK) setup_ = lib_.easy_setopt(easy_, option, value);
}

Result<CURL*> Transfer::prepare(ssl_ctx_st* trust) {
  trust_ = trust;
  if (!is_token(request_.method)) return Error(Errc::invalid, "the request's method is malformed");
  easy_ = lib_.easy_init();
  if (easy_ == nullptr) return Error(Errc::exhausted, "out of memory for a request");
  set(CURLOPT_ERRORBUFFER, detail_.data());
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // ending a transfer does not wait for the resolver, which would hold up all others
  set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  set(CURLOPT_HTTP_CONTENT_DECODING, 0L);
  set(CURLOPT_USERAGENT, "Gabion");
  set(CURLOPT_BUFFERSIZE, kCurlBufferBytes);
  set(CURLOPT_HEADERDATA, this);
  set(
      CURLOPT_HEADERFUNCTION, +[](char* data, std::size_t, std::size_t size, void* self) -> std::size_t {
        return static_cast<Transfer*>(self)->take_header({data, size}) ? size : 0;
      });
  set(CURLOPT_WRITEDATA, this);
  set(
      CURLOPT_WRITEFUNCTION, +[](char* data, std::size_t, std::size_t size, void* self) {
        return static_cast<Transfer*>(self)->take_body({data, size});
      });
  set_route();
  set_method();
  if (url_.secure) set_tls();
  TRY_OK(set_headers());
  if (setup_ != CURLE_OK) return Error(Errc::invalid, fmt::format("libcurl refuses a request: {}", lib_.easy_strerror(setup_)));
  return easy_;
}

void Transfer::set_route() {
  set(CURLOPT_URL, url_.text.c_str());
  set(CURLOPT_PATH_AS_IS, 1L);
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(options_.connect_time / std::chrono::milliseconds(1)));
  set(CURLOPT_TCP_KEEPALIVE, 1L);
  set(CURLOPT_OPENSOCKETDATA, this);
  set(
      CURLOPT_OPENSOCKETFUNCTION,
      +[](void* self, curlsocktype, curl_sockaddr* address) { return static_cast<Transfer*>(self)->open_socket(*address); });
  // A kept connection, or a proxy, may lead where this request must not go.
  const bool guarded = request_.reach != net::Reach::everywhere;
  set(CURLOPT_FRESH_CONNECT, static_cast<long>(guarded));
  set(CURLOPT_FORBID_REUSE, static_cast<long>(guarded));
  const char* const proxy = options_.use_proxy && url_.secure && !guarded && !url_.is_loopback() ? https_proxy() : nullptr;
  proxied_ = proxy != nullptr;
  set(CURLOPT_PROXY, proxied_ ? proxy : "");  // libcurl applies NO_PROXY to it
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
}

void Transfer::set_method() {
  const std::string& method = request_.method;
  if (method == "HEAD") return set(CURLOPT_NOBODY, 1L);
  set(CURLOPT_CUSTOMREQUEST, method.c_str());
  if (!streamed_ && request_.body.empty() && method != "POST" && method != "PUT") return;
  const std::optional<std::uint64_t> length = streamed_ ? request_.source_length : request_.body.size();
  set(CURLOPT_UPLOAD, 1L);
  set(CURLOPT_INFILESIZE_LARGE, length ? static_cast<curl_off_t>(*length) : curl_off_t{-1});
  if (streamed_) set(CURLOPT_UPLOAD_BUFFERSIZE, kCurlBufferBytes);
  set(CURLOPT_READDATA, this);
  set(
      CURLOPT_READFUNCTION, +[](char* data, std::size_t, std::size_t size, void* self) {
        return static_cast<Transfer*>(self)->give_body({reinterpret_cast<std::byte*>(data), size});
      });
  set(CURLOPT_SEEKDATA, this);
  set(CURLOPT_SEEKFUNCTION, +[](void* self, curl_off_t offset, int) { return static_cast<Transfer*>(self)->rewind(offset); });
}

// The authorities come from one store that all connections share: libcurl would reload the system store for each.
void Transfer::set_tls() {
  constexpr const char* kNoFile = nullptr;
  set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  set(CURLOPT_CAINFO, kNoFile);
  set(CURLOPT_CAPATH, kNoFile);
  set(CURLOPT_SSL_VERIFYPEER, verifies_certificate() ? 1L : 0L);
  set(CURLOPT_SSL_VERIFYHOST, verifies_certificate() ? 2L : 0L);
  std::string pins;
  for (const std::string& pin : options_.pins) pins += (pins.empty() ? "sha256//" : ";sha256//") + pin;
  if (!pins.empty()) set(CURLOPT_PINNEDPUBLICKEY, pins.c_str());
  // A resumed session would go on with a client certificate that has been replaced.
  set(CURLOPT_SSL_SESSIONID_CACHE, static_cast<long>(options_.certificate_file.empty()));
  set(CURLOPT_SSL_CTX_DATA, this);
  set(
      CURLOPT_SSL_CTX_FUNCTION, +[](CURL*, void* context, void* self) {
        return static_cast<Transfer*>(self)->set_up_context(static_cast<ssl_ctx_st*>(context));
      });
}

Result<void> Transfer::set_headers() {
  std::vector<std::string> lines;
  lines.reserve(request_.headers.size() + 2);
  for (const Header& header : request_.headers) {
    if (!is_token(header.name) || header.value.find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos) {
      return Error(Errc::invalid, "a header of the request has a line break or a malformed name");
    }
    // "Name;" is libcurl's spelling of an empty header, and "Name:" removes one of its own.
    lines.push_back(trim(header.value).empty() ? header.name + ";" : header.name + ": " + header.value);
  }
  for (const std::string_view name : {"Accept", "Expect"}) {
    const auto is_named = [name](const Header& header) { return equals_ignoring_case(header.name, name); };
    if (std::ranges::none_of(request_.headers, is_named)) lines.push_back(std::string(name) + ":");
  }
  for (const std::string& line : lines) {
    curl_slist* const longer = lib_.slist_append(header_lines_, line.c_str());
    if (longer == nullptr) return Error(Errc::exhausted, "out of memory for a request");
    header_lines_ = longer;
  }
  set(CURLOPT_HTTPHEADER, header_lines_);
  return {};
}

// --- Callbacks ---

curl_socket_t Transfer::open_socket(const curl_sockaddr& address) {
  if (!net::is_within(request_.reach, &address.addr)) {
    refused_address_ = true;
    return CURL_SOCKET_BAD;
  }
  passed_address_ = true;
  return ::socket(address.family, address.socktype | SOCK_CLOEXEC, address.protocol);
}

CURLcode Transfer::set_up_context(ssl_ctx_st* context) {
  if (trust_ != nullptr) net::trust_like(context, trust_);
  const auto shown = net::use_client_certificate(context, options_.certificate_file, options_.key_file);
  if (shown) return CURLE_OK;
  failure_ = shown.error();
  return CURLE_SSL_CERTPROBLEM;
}

bool Transfer::take_header(std::string_view line) {
  moved_ = clock_.now();
  head_bytes_ += line.size();
  if (head_bytes_ > kHeadBytesMax) {
    failure_ = Error(Errc::too_large, fmt::format("the headers from {} are longer than {} bytes", peer(), kHeadBytesMax));
    return false;
  }
  if (head_done_) return true;  // a trailer
  while (line.ends_with('\n') || line.ends_with('\r')) line.remove_suffix(1);
  if (line.starts_with(' ') || line.starts_with('\t')) {
    if (!head_.headers.empty()) head_.headers.back().value.append(" ").append(trim(line));
  } else if (line.starts_with("HTTP/")) {
    head_.headers.clear();
  } else if (const auto colon = line.find(':'); colon != std::string_view::npos) {
    head_.headers.push_back({to_lower(line.substr(0, colon)), std::string(trim(line.substr(colon + 1)))});
  }
  long status = 0;
  if (!line.empty() || lib_.easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status) != CURLE_OK || status < 200) return true;
  head_.status = static_cast<unsigned>(status);
  head_done_ = true;
  const std::lock_guard lock(pipe_->mutex);
  pipe_->head = head_;
  pipe_->changed.set();
  return true;
}

std::size_t Transfer::take_body(std::string_view piece) {
  moved_ = clock_.now();
  const std::lock_guard lock(pipe_->mutex);
  if (pipe_->download.size() >= kDownloadAhead) {
    receive_paused_ = true;
    return CURL_WRITEFUNC_PAUSE;
  }
  pipe_->download += piece;
  pipe_->changed.set();
  return piece.size();
}

std::size_t Transfer::give_body(MutableBytes room) {
  moved_ = clock_.now();
  if (!streamed_) {
    const std::size_t size = request_.body.copy(reinterpret_cast<char*>(room.data()), room.size(), sent_);
    sent_ += size;
    return size;
  }
  std::size_t size = 0;
  const std::lock_guard lock(pipe_->mutex);
  while (size < room.size() && !pipe_->upload.empty()) {
    Bytes& piece = pipe_->upload.front();
    const std::size_t taken = std::min(piece.size(), room.size() - size);
    std::memcpy(room.data() + size, piece.data(), taken);
    size += taken;
    piece = piece.slice(taken, piece.size() - taken);
    if (piece.empty()) pipe_->upload.pop_front();
  }
  pipe_->upload_bytes -= size;
  if (size == 0 && !pipe_->upload_ended) {
    send_paused_ = true;
    return CURL_READFUNC_PAUSE;
  }
  sent_ += size;
  if (size != 0 && request_.on_sent) request_.on_sent(size);
  pipe_->changed.set();
  return size;
}

// libcurl repeats a request when a kept connection turns out to be closed.
int Transfer::rewind(curl_off_t offset) {
  if (offset != 0 || (streamed_ && sent_ != 0)) return CURL_SEEKFUNC_FAIL;
  sent_ = 0;
  return CURL_SEEKFUNC_OK;
}

// --- Progress and outcome ---

Result<void> Transfer::attend() {
  bool resume = false;
  {
    const std::lock_guard lock(pipe_->mutex);
    if (pipe_->abandoned || (pipe_->stopping && pipe_->stopping()) || (options_.stopping && options_.stopping())) {
      return Error(Errc::cancelled, fmt::format("the request to {} was cancelled", peer()));
    }
    // After a refusal libcurl sends no more, but it does not end the transfer while sending is paused.
    resume = (send_paused_ && (pipe_->upload_bytes != 0 || pipe_->upload_ended || pipe_->is_refused())) ||
             (receive_paused_ && pipe_->download.size() < kDownloadAhead);
  }
  const TimePoint now = clock_.now();
  if (const auto time = request_.time ? request_.time : options_.time; time && now - begun_ >= *time) {
    return Error(Errc::deadline, fmt::format("no complete response from {} within {}", peer(), seconds_of(*time)));
  }
  if (send_paused_ || receive_paused_) moved_ = now;
  if (now - moved_ >= options_.stall_time) {
    return Error(Errc::deadline, fmt::format("{} has been silent for {}", peer(), seconds_of(options_.stall_time)));
  }
  if (!resume) return {};
  send_paused_ = receive_paused_ = false;
  const CURLcode code = lib_.easy_pause(easy_, CURLPAUSE_CONT);
  return code == CURLE_OK ? Result<void>() : outcome_of(code);
}

std::string Transfer::peer() const { return url_.authority(); }

Result<void> Transfer::outcome_of(CURLcode code) const {
  if (failure_) return *failure_;
  if (code == CURLE_OK && !head_done_) return Error(Errc::unavailable, peer() + " closed the connection without a response");
  // A server that refuses an upload may close the connection without reading the rest.
  if (code == CURLE_OK || (code == CURLE_SEND_ERROR && head_.status >= 300)) return {};
  if (refused_address_ && !passed_address_) return Error(Errc::denied, url_.host + " is not a public address");
  const std::string detail = detail_[0] != '\0' ? detail_.data() : lib_.easy_strerror(code);
  const std::string_view route = proxied_ ? " (HTTPS_PROXY is set)" : "";
  if (code == kCurlTooLarge) return Error(Errc::too_large, fmt::format("the headers from {} are too large: {}", peer(), detail));
  switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST: return Error(Errc::unavailable, "cannot resolve " + url_.host);
    case CURLE_COULDNT_CONNECT: {
      long number = 0;
      lib_.easy_getinfo(easy_, CURLINFO_OS_ERRNO, &number);
      const std::string cause = number != 0 ? std::system_category().message(static_cast<int>(number)) : detail;
      return Error(Errc::unavailable, fmt::format("cannot connect to {}{}: {}", peer(), route, cause));
    }
    case CURLE_OPERATION_TIMEDOUT:
      return Error(Errc::deadline, fmt::format("no connection to {}{} in time: {}", peer(), route, detail));
    case CURLE_PEER_FAILED_VERIFICATION: {
      const std::string_view kind = detail.find("subject name") != std::string::npos ? "host name mismatch: " : "";
      return Error(Errc::denied, fmt::format("the certificate is not valid for {}: {}{}", peer(), kind, detail));
    }
    case CURLE_SSL_PINNEDPUBKEYNOTMATCH: return Error(Errc::denied, peer() + " shows another certificate than the expected one");
    case CURLE_SSL_CONNECT_ERROR:
      return Error(Errc::unavailable, fmt::format("the TLS handshake with {} failed: {}", peer(), detail));
    case CURLE_GOT_NOTHING:
    case CURLE_SEND_FAIL_REWIND: return Error(Errc::unavailable, peer() + " closed the connection without a response");
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      return Error(Errc::unavailable, fmt::format("{} does not answer in HTTP{}: {}", peer(), route, detail));
    default: return Error(Errc::unavailable, fmt::format("the request to {}{} failed: {}", peer(), route, detail));
  }
}

void Transfer::finish(Result<void> outcome) {
  const std::lock_guard lock(pipe_->mutex);
  pipe_->outcome = std::move(outcome);
  pipe_->changed.set();
}

}  // namespace gabion::curl
