#include "common/net/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>

#include "common/check.h"
#include "common/net/socket_stream.h"
#include "common/net/tls_setup.h"
#include "common/text_file.h"

namespace gabion::net {
namespace {

// Pieces that together fit one TLS record are copied into one: one record and one send for a small response.
constexpr std::size_t kRecordBytes = 16 * KiB;
constexpr long kBatchBytes = 129 * KiB;     // eight full records, which are sent together
constexpr long kReadAheadBytes = 17 * KiB;  // a full record with its header and tag
constexpr std::size_t kPemFileMax = 16 * MiB;

enum class Side { server, client };

// For a client that was given http:// where https:// is right: it would see no more than a closed connection.
constexpr std::string_view kPlainHttp =
    "HTTP/1.1 400 Bad Request\r\nServer: Gabion\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n"
    "This port speaks TLS: its address begins with https://\n";

// The value of the only entry of this kind; empty when there is none, or more than one.
std::string name_entry(const X509_NAME* name, int kind) {
  const int at = X509_NAME_get_index_by_NID(name, kind, -1);
  if (at < 0 || X509_NAME_get_index_by_NID(name, kind, at) >= 0) return {};
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at));
  return std::string(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                     static_cast<std::size_t>(ASN1_STRING_length(value)));
}

// Takes the records that OpenSSL would send to the socket.
class RecordBuffer {
 public:
  RecordBuffer() { GABION_CHECK(memory_ != nullptr, "out of memory for a TLS connection"); }

  template <class Write>
  void capture(SSL* ssl, Write write) {
    BIO* const socket = SSL_get_wbio(ssl);
    BIO_up_ref(socket);
    BIO_up_ref(memory_.get());
    SSL_set0_wbio(ssl, memory_.get());
    write();
    SSL_set0_wbio(ssl, socket);
  }

  // Valid until more is written.
  ByteView bytes() const {
    char* data = nullptr;
    const long size = BIO_get_mem_data(memory_.get(), &data);
    return as_bytes(std::string_view(data, static_cast<std::size_t>(size)));
  }

 private:
  const std::unique_ptr<BIO, decltype(&BIO_free)> memory_{BIO_new(BIO_s_mem()), BIO_free};
};

// OpenSSL works on the socket itself, and says when it wants to wait.
class TlsStream final : public SocketStream {
 public:
  TlsStream(Executor executor, DeadlineSweeper& sweeper, std::shared_ptr<SSL_CTX> context,
            SocketHandle socket, Side side, std::uint64_t records_per_key = kRecordsPerKey)
      : SocketStream(std::move(executor), sweeper, std::move(socket)),
        records_per_key_(records_per_key),
        context_(std::move(context)),
        ssl_(SSL_new(context_.get()), SSL_free) {
    GABION_CHECK(ssl_ != nullptr, "out of memory for a TLS connection");
    GABION_CHECK(SSL_set_fd(ssl_.get(), socket_.native_handle()) == 1, "out of memory for a TLS connection");
    side == Side::server ? SSL_set_accept_state(ssl_.get()) : SSL_set_connect_state(ssl_.get());
  }
  // Goes on with a connection that another stream gave away.
  TlsStream(Executor executor, DeadlineSweeper& sweeper, std::shared_ptr<SSL_CTX> context, SocketHandle socket,
            std::shared_ptr<SSL> ssl, std::uint64_t records_per_key)
      : SocketStream(std::move(executor), sweeper, std::move(socket)),
        records_per_key_(records_per_key),
        context_(std::move(context)),
        ssl_(std::move(ssl)) {}

  TlsElsewhere give_away() {
    auto socket = std::make_shared<SocketHandle>(release_socket());
    return [context = context_, socket, ssl = std::move(ssl_), most = records_per_key_](Executor executor,
                                                                                        DeadlineSweeper& sweeper) {
      return std::make_unique<TlsStream>(std::move(executor), sweeper, context, std::move(*socket), ssl, most);
    };
  }

  // Before the handshake. Moves the reading ahead out of OpenSSL's record layer into a buffer before it, which then still has
  // the bytes that follow a record.
  void enable_bypass() {
    BIO* const buffer = BIO_new(BIO_f_buffer());
    BIO* const socket = BIO_new_socket(socket_.native_handle(), BIO_NOCLOSE);
    const bool made = buffer != nullptr && socket != nullptr && BIO_set_read_buffer_size(buffer, kReadAheadBytes) == 1;
    GABION_CHECK(made, "out of memory for a TLS connection");
    SSL_set0_rbio(ssl_.get(), BIO_push(buffer, socket));
    SSL_set_read_ahead(ssl_.get(), 0);
    SSL_set_default_read_buffer_len(ssl_.get(), 0);
  }

  // For a client, before the handshake: which server it wants.
  void expect(const std::string& host) {
    // An address is not sent as a name, and is looked for elsewhere in the certificate.
    X509_VERIFY_PARAM* wanted = SSL_get0_param(ssl_.get());
    const bool set = X509_VERIFY_PARAM_set1_ip_asc(wanted, host.c_str()) == 1 ||
                     (SSL_set_tlsext_host_name(ssl_.get(), host.c_str()) == 1 && SSL_set1_host(ssl_.get(), host.c_str()) == 1);
    GABION_CHECK(set, "out of memory for a TLS connection");
  }

  // OpenSSL returns one record for each call. Those that it has read ahead are joined, as large pieces are cheaper to hash.
  task<Result<std::size_t>> read_some(MutableBytes into) override {
    if (usable() && !read_error_ && would_wait(into)) {
      if (const auto error = co_await wait_readable()) co_return io_error(error.value(), "TLS read");
    }
    for (;;) {
      CO_CHECK(usable());
      if (read_error_) co_return *read_error_;
      std::size_t total = 0;
      std::size_t n = 0;
      int result = 0;
      ERR_clear_error();
      while ((result = SSL_read_ex(ssl_.get(), into.data() + total, into.size() - total, &n)) == 1) {
        total += n;
        ++records_read_;
        if (total == into.size() || SSL_has_pending(ssl_.get()) == 0) co_return total;
      }
      if (total == 0) {
        CO_CHECK(co_await retry(result, "TLS read"));
        continue;
      }
      const int reason = SSL_get_error(ssl_.get(), result);
      if (reason != SSL_ERROR_WANT_READ && reason != SSL_ERROR_WANT_WRITE) {
        read_error_ = (co_await retry(result, "TLS read")).error();
      }
      co_return total;
    }
  }

  task<Result<std::size_t>> read_preamble(MutableBytes into) override { return receive_plain(into); }

  task<Result<void>> write_all(std::span<const ByteView> pieces) override {
    if (is_key_due()) CO_CHECK(co_await renew_keys());
    std::size_t total = 0;
    for (const ByteView piece : pieces) total += piece.size();
    if (total > 2 * kRecordBytes) co_return co_await write_batched(pieces);
    if (pieces.size() == 1 || total > kRecordBytes) {
      for (const ByteView piece : pieces) CO_CHECK(co_await write_piece(piece));
      co_return Result<void>();
    }
    std::string record;
    record.reserve(total);
    for (const ByteView piece : pieces) record += as_text(piece);
    co_return co_await write_piece(as_bytes(record));
  }

  bool has_bypass() const override { return BIO_method_type(SSL_get_rbio(ssl_.get())) == BIO_TYPE_BUFFER; }

  task<Result<std::size_t>> read_bypassing(MutableBytes into) override {
    if (SSL_has_pending(ssl_.get()) == 1) co_return Error(Errc::invalid, "bytes that bypass TLS must follow the end of a record");
    BIO* const buffer = SSL_get_rbio(ssl_.get());
    // What was read ahead comes first; the rest goes from the socket to its place without a copy.
    const std::size_t ahead = std::min(BIO_ctrl_pending(buffer), into.size());
    std::size_t taken = 0;
    if (ahead != 0 && BIO_read_ex(buffer, into.data(), ahead, &taken) == 1) co_return taken;
    co_return co_await receive_plain(into);
  }

  task<Result<void>> write_bypassing(std::span<const ByteView> pieces) override {
    if (is_key_due()) CO_CHECK(co_await renew_keys());
    CO_CHECK(usable());
    RecordBuffer records;
    CO_TRY(const std::vector<ByteView> sent, encrypt_even_pieces(pieces, records));
    co_return co_await send_all(sent);
  }

  task<void> close() override {
    // Without a finished handshake there is nobody to say goodbye to.
    if (usable() && !failed_ && SSL_is_init_finished(ssl_.get())) {
      ERR_clear_error();
      SSL_shutdown(ssl_.get());
    }
    co_await close_socket();
  }

  task<Result<void>> finish() override {
    for (;;) {
      CO_CHECK(usable());
      ERR_clear_error();
      const int result = SSL_shutdown(ssl_.get());
      if (result >= 0) break;
      CO_CHECK(co_await retry(result, "TLS shutdown"));
    }
    ::shutdown(socket_.native_handle(), SHUT_WR);
    // In TLS 1.3 this is where a client learns that its certificate was refused.
    for (std::array<std::byte, 256> ignored{};;) {
      const auto read = co_await read_some(ignored);
      if (read) continue;
      if (failed_ || read.error().code != Errc::end_of_stream) co_return read.error();
      co_return co_await SocketStream::finish();
    }
  }

  bool is_encrypted() const override { return true; }
  std::string_view tls_version() const override {
    if (!SSL_is_init_finished(ssl_.get())) return {};
    return SSL_version(ssl_.get()) == TLS1_3_VERSION ? "1.3" : "1.2";  // no older one is accepted
  }
  std::string_view tls_cipher() const override {
    return SSL_is_init_finished(ssl_.get()) ? SSL_get_cipher_name(ssl_.get()) : std::string_view();
  }

  task<Result<PeerName>> identify() override {
    for (;;) {
      CO_CHECK(usable());
      ERR_clear_error();
      const int result = SSL_do_handshake(ssl_.get());
      if (result == 1) break;
      const auto more = co_await retry(result, "TLS handshake");
      if (more) continue;
      const long verdict = SSL_get_verify_result(ssl_.get());
      if (verdict == X509_V_OK) co_return more.error();
      const bool is_untimely = verdict == X509_V_ERR_CERT_NOT_YET_VALID || verdict == X509_V_ERR_CERT_HAS_EXPIRED;
      co_return Error(Errc::denied, std::string("the peer's certificate is not valid: ") + X509_verify_cert_error_string(verdict),
                      {.reason = is_untimely ? kUntimelyCertificate : ""});
    }
    // The context has verified it, or the handshake would have failed.
    const X509* certificate = SSL_get0_peer_certificate(ssl_.get());
    if (certificate == nullptr) co_return PeerName();
    const X509_NAME* subject = X509_get_subject_name(certificate);
    PeerName peer;
    peer.organization = name_entry(subject, NID_organizationName);
    peer.common_name = name_entry(subject, NID_commonName);
    co_return peer;
  }

 private:
  task<Result<std::size_t>> receive_plain(MutableBytes into) {
    for (;;) {
      CO_CHECK(usable());
      const ssize_t n = ::recv(socket_.native_handle(), into.data(), into.size(), MSG_DONTWAIT);
      if (n > 0) co_return static_cast<std::size_t>(n);
      peer_closed_ = n == 0;
      if (peer_closed_) co_return Error(Errc::end_of_stream, "the peer closed the connection");
      if (errno != EAGAIN && errno != EINTR) co_return io_error(errno, "recv");
      if (const auto error = co_await wait_readable()) co_return io_error(error.value(), "recv");
    }
  }

  // Returns the pieces, with each even one replaced by its TLS records, which are in the memory of `records`.
  Result<std::vector<ByteView>> encrypt_even_pieces(std::span<const ByteView> pieces, RecordBuffer& records) {
    std::vector<std::size_t> ends;
    records.capture(ssl_.get(), [&] {
      for (std::size_t i = 0; i < pieces.size(); i += 2) {
        std::size_t n = 0;
        for (ByteView rest = pieces[i]; !rest.empty() && !failed_; rest = rest.subspan(n)) {
          failed_ = write_record(rest, n) != 1;
          if (failed_) n = 0;
        }
        ends.push_back(records.bytes().size());
      }
    });
    if (failed_) return tls_error("TLS write");
    std::vector<ByteView> out(pieces.begin(), pieces.end());
    for (std::size_t i = 0, begin = 0; i < ends.size(); begin = ends[i++]) {
      out[2 * i] = records.bytes().subspan(begin, ends[i] - begin);
    }
    return out;
  }

  // With SSL_MODE_ENABLE_PARTIAL_WRITE, a call writes at most one record.
  int write_record(ByteView piece, std::size_t& written) {
    const int result = SSL_write_ex(ssl_.get(), piece.data(), piece.size(), &written);
    if (result == 1) ++records_written_;
    return result;
  }

  // Never that of another node, which renews its own. OpenSSL can answer the request during a read, and so in the middle of
  // bytes that bypass TLS.
  bool is_peer_key_due() const { return records_read_ >= records_per_key_ && !has_bypass(); }

  bool is_key_due() const {
    return (records_written_ >= records_per_key_ || is_peer_key_due()) && SSL_is_init_finished(ssl_.get()) &&
           SSL_version(ssl_.get()) == TLS1_3_VERSION;
  }

  // Only between writes. The message goes through memory, because OpenSSL reads nothing while it waits to send one: two nodes
  // with full sockets would wait for each other.
  task<Result<void>> renew_keys() {
    CO_CHECK(usable());
    const bool asks_peer = is_peer_key_due();
    RecordBuffer records;
    ERR_clear_error();
    records.capture(ssl_.get(), [&] {
      failed_ = SSL_key_update(ssl_.get(), asks_peer ? SSL_KEY_UPDATE_REQUESTED : SSL_KEY_UPDATE_NOT_REQUESTED) != 1 ||
                SSL_do_handshake(ssl_.get()) != 1;
    });
    if (failed_) co_return tls_error("TLS key update");
    records_written_ = 0;
    if (asks_peer) records_read_ = 0;
    const ByteView message = records.bytes();
    co_return co_await send_all(std::span(&message, 1));
  }

  // Between nodes, a short read asks for the next message, which has rarely arrived when the last one has been read.
  bool would_wait(MutableBytes into) const {
    return into.size() < kRecordBytes && has_bypass() && SSL_is_init_finished(ssl_.get()) && SSL_has_pending(ssl_.get()) == 0 &&
           BIO_ctrl_pending(SSL_get_rbio(ssl_.get())) == 0;
  }

  task<Result<void>> write_piece(ByteView piece) {
    while (!piece.empty()) {
      CO_CHECK(usable());
      std::size_t n = 0;
      ERR_clear_error();
      const int result = write_record(piece, n);
      if (result == 1) {
        piece = piece.subspan(n);
        continue;
      }
      CO_CHECK(co_await retry(result, "TLS write"));
    }
    co_return Result<void>();
  }

  // OpenSSL sends each record with a system call of its own. The buffer that joins them exists only during the write, so an
  // idle connection does not hold it. After an error it stays, as it may hold the rest of a record.
  task<Result<void>> write_batched(std::span<const ByteView> pieces) {
    CO_CHECK(usable());
    BIO* const buffer = BIO_new(BIO_f_buffer());
    BIO* const socket = BIO_new_socket(socket_.native_handle(), BIO_NOCLOSE);
    const bool made = buffer != nullptr && socket != nullptr && BIO_set_write_buffer_size(buffer, kBatchBytes) == 1;
    GABION_CHECK(made, "out of memory for a TLS connection");
    SSL_set0_wbio(ssl_.get(), BIO_push(buffer, socket));
    for (const ByteView piece : pieces) CO_CHECK(co_await write_piece(piece));
    while (BIO_flush(buffer) != 1) {
      if (!BIO_should_retry(buffer)) co_return io_error(errno, "TLS write");
      if (const auto error = co_await wait_writable()) co_return io_error(error.value(), "TLS write");
      CO_CHECK(usable());
    }
    SSL_set0_wbio(ssl_.get(), BIO_pop(buffer));
    co_return Result<void>();
  }

  // Waits for what OpenSSL needs; an Error when trying again is no use.
  task<Result<void>> retry(int result, std::string_view what) {
    const int socket_error = errno;
    const int reason = SSL_get_error(ssl_.get(), result);
    boost::system::error_code error;
    switch (reason) {
      case SSL_ERROR_WANT_READ:
        error = co_await wait_readable();
        break;
      case SSL_ERROR_WANT_WRITE:
        error = co_await wait_writable();
        break;
      case SSL_ERROR_ZERO_RETURN:
        co_return Error(Errc::end_of_stream, "the peer closed the connection");
      case SSL_ERROR_SYSCALL:
        failed_ = true;
        if (socket_error == 0) co_return Error(Errc::end_of_stream, "the peer closed the connection");
        co_return io_error(socket_error, what);
      default: {
        failed_ = true;
        const unsigned long code = ERR_get_error();
        const bool speaks_http = ERR_GET_LIB(code) == ERR_LIB_SSL && ERR_GET_REASON(code) == SSL_R_HTTP_REQUEST;
        const bool is_of_nodes = (SSL_get_verify_mode(ssl_.get()) & SSL_VERIFY_PEER) != 0;  // they tell strangers nothing
        // As much as the socket takes at once, which is all of it.
        if (speaks_http && !is_of_nodes)
          (void)::send(socket_.native_handle(), kPlainHttp.data(), kPlainHttp.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
        char text[256];
        ERR_error_string_n(code, text, sizeof text);
        co_return Error(Errc::invalid, std::string(what) + ": " + text);
      }
    }
    if (error) co_return io_error(error.value(), what);
    co_return Result<void>();
  }

  const std::uint64_t records_per_key_;
  std::uint64_t records_written_ = 0, records_read_ = 0;  // under the current keys; a record read in parts counts for each
  const std::shared_ptr<SSL_CTX> context_;
  std::shared_ptr<SSL> ssl_;
  bool failed_ = false;              // OpenSSL forbids any further call, SSL_shutdown too
  std::optional<Error> read_error_;  // found behind the bytes that the last read returned
};

Result<std::shared_ptr<SSL_CTX>> make_client_context() {
  ERR_clear_error();
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (!context) return tls_error("no TLS context");
  apply_common_settings(context.get());
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  return context;
}

}  // namespace

std::unique_ptr<ByteStream> make_tls_stream(Executor executor, DeadlineSweeper& sweeper, ThreadTls& tls,
                                            SocketHandle socket, std::uint64_t records_per_key) {
  return std::make_unique<TlsStream>(std::move(executor), sweeper, tls.current(), std::move(socket), Side::server,
                                     records_per_key);
}

std::unique_ptr<ByteStream> make_mutual_tls_server(Executor executor, DeadlineSweeper& sweeper, ThreadMutualTls& tls,
                                                   SocketHandle socket, std::uint64_t records_per_key) {
  auto stream =
      std::make_unique<TlsStream>(std::move(executor), sweeper, tls.server(), std::move(socket), Side::server, records_per_key);
  stream->enable_bypass();
  return stream;
}

std::unique_ptr<ByteStream> make_mutual_tls_client(Executor executor, DeadlineSweeper& sweeper, ThreadMutualTls& tls,
                                                   SocketHandle socket, std::uint64_t records_per_key) {
  auto stream =
      std::make_unique<TlsStream>(std::move(executor), sweeper, tls.client(), std::move(socket), Side::client, records_per_key);
  stream->enable_bypass();
  return stream;
}

Result<std::shared_ptr<SSL_CTX>> make_web_context(const std::string& ca_file, const std::string& ca_text) {
  TRY(auto context, make_client_context());
  if (SSL_CTX_set_default_verify_paths(context.get()) != 1) return tls_error("the system's CA certificates cannot be read");
  if (!ca_text.empty()) TRY_OK(use_authorities(context.get(), ca_text));
  if (ca_file.empty()) return context;
  const auto pem = read_text_file(ca_file, kPemFileMax);
  const auto used = pem ? use_authorities(context.get(), *pem) : pem.error();
  if (!used) return used.error().within("the certificates in '" + ca_file + "' cannot be read").as(Errc::invalid);
  return context;
}

void trust_like(SSL_CTX* context, SSL_CTX* web_context) {
  GABION_CHECK(SSL_CTX_set1_verify_cert_store(context, SSL_CTX_get_cert_store(web_context)) == 1, "no certificate store");
}

Result<void> use_client_certificate(SSL_CTX* context, const std::string& certificate_file, const std::string& key_file) {
  if (certificate_file.empty()) {
    if (key_file.empty()) return {};
    return Error(Errc::invalid, "the client key '" + key_file + "' needs a certificate");
  }
  const auto use = [context](const std::string& file, auto function) -> Result<void> {
    ERR_clear_error();
    const auto pem = read_text_file(file, kPemFileMax);
    if (!pem) return pem.error().as(Errc::invalid);
    const auto used = function(context, *pem);
    return used ? used : used.error().within(file).as(Errc::invalid);
  };
  TRY_OK(use(certificate_file, use_certificates));
  return use(key_file.empty() ? certificate_file : key_file, use_key);
}

Result<std::shared_ptr<SSL_CTX>> with_client_certificate(SSL_CTX* web_context, const std::string& certificate_file,
                                                         const std::string& key_file) {
  TRY(auto context, make_client_context());
  trust_like(context.get(), web_context);
  TRY_OK(use_client_certificate(context.get(), certificate_file, key_file));
  return context;
}

task<Result<std::unique_ptr<ByteStream>>> connect_web(std::string host, std::uint16_t port, std::shared_ptr<SSL_CTX> context,
                                                      Clock& clock, DeadlineSweeper& sweeper, TimePoint deadline, Reach reach) {
  CO_TRY(SocketHandle socket, co_await connect_socket(host, port, clock, deadline, reach));
  const Executor executor = co_await asio::this_coro::executor;
  std::unique_ptr<ByteStream> stream;
  if (context) {
    auto secured = std::make_unique<TlsStream>(executor, sweeper, std::move(context), std::move(socket), Side::client);
    secured->expect(host);
    stream = std::move(secured);
  } else {
    stream = make_tcp_stream(executor, sweeper, std::move(socket));
  }
  stream->set_deadline(deadline);
  CO_CHECK(co_await stream->identify());
  co_return stream;
}

TlsElsewhere take_mutual_tls(ByteStream& stream) { return static_cast<TlsStream&>(stream).give_away(); }

}  // namespace gabion::net
