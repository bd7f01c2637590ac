// TLS over TCP as a ByteStream. The handshake is part of the first read or write, under its deadline, or
// before that of identify().
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/net/byte_stream.h"
#include "common/net/deadline_sweeper.h"
#include "common/net/mutual_tls.h"
#include "common/net/socket_handle.h"
#include "common/net/tcp.h"
#include "common/net/tls_context.h"

namespace gabion::net {

// The reason of a handshake that fails because the peer's certificate has expired, or is not valid yet.
inline constexpr const char* kUntimelyCertificate = "untimely_certificate";

// A TLS 1.3 key is renewed after this many records, at most 128 GiB. RFC 8446, section 5.5, allows 2^24.5 with AES-GCM, and
// OpenSSL does not count them.
inline constexpr std::uint64_t kRecordsPerKey = 1 << 23;

// The server's side of TLS for any client. `executor` is that of the one thread which uses the stream and owns
// `sweeper` and `tls`.
std::unique_ptr<ByteStream> make_tls_stream(Executor executor, DeadlineSweeper& sweeper, ThreadTls& tls,
                                            SocketHandle socket, std::uint64_t records_per_key = kRecordsPerKey);

// The same between nodes, for the side that accepted the connection and the side that made it.
std::unique_ptr<ByteStream> make_mutual_tls_server(Executor executor, DeadlineSweeper& sweeper, ThreadMutualTls& tls,
                                                   SocketHandle socket, std::uint64_t records_per_key = kRecordsPerKey);
std::unique_ptr<ByteStream> make_mutual_tls_client(Executor executor, DeadlineSweeper& sweeper, ThreadMutualTls& tls,
                                                   SocketHandle socket, std::uint64_t records_per_key = kRecordsPerKey);

// What a client of the web needs: trust in the authorities that the system trusts (SSL_CERT_FILE and SSL_CERT_DIR name others),
// and in those of a PEM file and a PEM text. May be used by any thread.
Result<std::shared_ptr<ssl_ctx_st>> make_web_context(const std::string& ca_file = "", const std::string& ca_text = "");
// Makes a client's `context` trust the authorities of one from make_web_context().
void trust_like(ssl_ctx_st* context, ssl_ctx_st* web_context);
// Makes a client's context show the certificate of these PEM files; nothing happens when both are empty. Without `key_file` the
// key is in the certificate's file. invalid, naming the file.
Result<void> use_client_certificate(ssl_ctx_st* context, const std::string& certificate_file, const std::string& key_file);
// A context of its own that trusts like `web_context` and shows that certificate.
Result<std::shared_ptr<ssl_ctx_st>> with_client_certificate(ssl_ctx_st* web_context, const std::string& certificate_file,
                                                            const std::string& key_file);
// Connects as connect_socket() does. With a context the server has shown a certificate for `host` when this returns; with nullptr
// the connection is plain TCP. The deadline stays set.
task<Result<std::unique_ptr<ByteStream>>> connect_web(std::string host, std::uint16_t port, std::shared_ptr<ssl_ctx_st> context,
                                                      Clock& clock, DeadlineSweeper& sweeper, TimePoint deadline,
                                                      Reach reach = Reach::everywhere);

// Takes the connection out of a stream that make_mutual_tls_server() made, to go on with it on another thread: what is
// returned is called there, once, with what that thread has. Nothing may be under way, and the stream is of no more use.
using TlsElsewhere = std::function<std::unique_ptr<ByteStream>(Executor executor, DeadlineSweeper& sweeper)>;
TlsElsewhere take_mutual_tls(ByteStream& stream);

}  // namespace gabion::net
