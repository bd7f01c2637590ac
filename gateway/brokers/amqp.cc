// AMQP 0-9-1 through librabbitmq. A message is confirmed when the broker has routed it to a queue and acknowledged it.
#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/ssl_socket.h>
#include <rabbitmq-c/tcp_socket.h>
#else
#include <amqp.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#endif
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <set>

#include "common/shared_library.h"
#include "gateway/brokers/connection.h"

namespace gabion::gateway::brokers {
namespace {

constexpr amqp_channel_t kChannel = 1;
constexpr timeval kConnectTime{kConnectSeconds, 0}, kConfirmTime{kConfirmSeconds, 0};
constexpr int kKeepaliveSeconds = 15;

struct AmqpLibrary {
  SharedLibrary file{"librabbitmq.so.4"};
  GABION_SHARED_FUNCTION(amqp_basic_publish);
  GABION_SHARED_FUNCTION(amqp_channel_open);
  GABION_SHARED_FUNCTION(amqp_confirm_select);
  GABION_SHARED_FUNCTION(amqp_destroy_connection);
  GABION_SHARED_FUNCTION(amqp_error_string2);
  GABION_SHARED_FUNCTION(amqp_get_rpc_reply);
  GABION_SHARED_FUNCTION(amqp_get_sockfd);
  GABION_SHARED_FUNCTION(amqp_login_with_properties);
  GABION_SHARED_FUNCTION(amqp_maybe_release_buffers);
  GABION_SHARED_FUNCTION(amqp_new_connection);
  GABION_SHARED_FUNCTION(amqp_set_handshake_timeout);
  GABION_SHARED_FUNCTION(amqp_set_rpc_timeout);
  GABION_SHARED_FUNCTION(amqp_simple_wait_frame_noblock);
  GABION_SHARED_FUNCTION(amqp_socket_open_noblock);
  GABION_SHARED_FUNCTION(amqp_ssl_socket_get_context);
  GABION_SHARED_FUNCTION(amqp_ssl_socket_new);
  GABION_SHARED_FUNCTION(amqp_ssl_socket_set_cacert);
  GABION_SHARED_FUNCTION(amqp_ssl_socket_set_key);
  GABION_SHARED_FUNCTION(amqp_ssl_socket_set_verify_hostname);
  GABION_SHARED_FUNCTION(amqp_tcp_socket_new);
};

amqp_bytes_t amqp_view(std::string_view text) { return {text.size(), const_cast<char*>(text.data())}; }
std::string amqp_text(amqp_bytes_t bytes) { return {static_cast<const char*>(bytes.bytes), bytes.len}; }

template <class Method>
const Method& fields_of(const amqp_method_t& method) {
  return *static_cast<const Method*>(method.decoded);
}

Error refusal_of(const amqp_method_t& method) {
  switch (method.id) {
    case AMQP_CONNECTION_CLOSE_METHOD:
      return {Errc::end_of_stream, amqp_text(fields_of<amqp_connection_close_t>(method).reply_text)};
    case AMQP_CHANNEL_CLOSE_METHOD: return {Errc::unavailable, amqp_text(fields_of<amqp_channel_close_t>(method).reply_text)};
    case AMQP_BASIC_RETURN_METHOD: return {Errc::unavailable, "no queue is bound to the exchange for this message (NO_ROUTE)"};
    case AMQP_BASIC_NACK_METHOD: return {Errc::unavailable, "the broker rejected a message: a queue is full or unavailable"};
    default: return {Errc::unavailable, fmt::format("the broker sent the unexpected method {:#x}", method.id)};
  }
}

class AmqpConnection final : public Connection {
 public:
  explicit AmqpConnection(const AmqpLibrary& library) : lib_(library) {}
  ~AmqpConnection() override {
    if (state_ != nullptr) lib_.amqp_destroy_connection(state_);
  }

  Result<void> open(const Target& target, const std::string& secret) override {
    exchange_ = target.exchange;
    routing_key_ = target.routing_key;
    TRY_OK(connect(target));
    amqp_table_entry_t blocked{amqp_view("connection.blocked"), {AMQP_FIELD_KIND_BOOLEAN, {.boolean = 1}}};
    amqp_table_entry_t capabilities{amqp_view("capabilities"), {AMQP_FIELD_KIND_TABLE, {.table = {1, &blocked}}}};
    const amqp_table_t properties{1, &capabilities};
    const auto method = target.user.empty() ? AMQP_SASL_METHOD_EXTERNAL : AMQP_SASL_METHOD_PLAIN;
    // EXTERNAL takes an identity, which must not be empty. The broker uses the certificate's instead.
    const char* const user = target.user.empty() ? "gabion" : target.user.c_str();
    TRY_OK(check(lib_.amqp_login_with_properties(state_, target.path.empty() ? "/" : target.path.c_str(), kChannel,
                                                 AMQP_DEFAULT_FRAME_SIZE, 0, &properties, method, user, secret.c_str())));
    lib_.amqp_channel_open(state_, kChannel);
    TRY_OK(check(lib_.amqp_get_rpc_reply(state_)));
    lib_.amqp_confirm_select(state_, kChannel);
    return check(lib_.amqp_get_rpc_reply(state_));
  }

  Result<void> publish(const std::vector<Message>& messages, const StopFlag& cancelled) override {
    TRY_OK(await_confirms(cancelled));  // of messages that the broker has blocked
    for (const Message& message : messages) {
      amqp_table_entry_t headers[] = {{amqp_view("minio-bucket"), {AMQP_FIELD_KIND_UTF8, {.bytes = amqp_view(message.bucket)}}},
                                      {amqp_view("minio-event"), {AMQP_FIELD_KIND_UTF8, {.bytes = amqp_view(message.event)}}}};
      amqp_basic_properties_t properties{};
      properties._flags = AMQP_BASIC_CONTENT_TYPE_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_HEADERS_FLAG;
      properties.content_type = amqp_view("application/json");
      properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
      properties.headers = {std::size(headers), headers};
      TRY_OK(check(lib_.amqp_basic_publish(state_, kChannel, amqp_view(exchange_), amqp_view(routing_key_), /*mandatory=*/1,
                                           /*immediate=*/0, &properties, amqp_view(message.body))));
      unconfirmed_.insert(++sent_);
    }
    return await_confirms(cancelled);
  }

 private:
  Result<void> connect(const Target& target) {
    state_ = lib_.amqp_new_connection();
    if (state_ == nullptr) return check(AMQP_STATUS_NO_MEMORY);
    amqp_socket_t* const socket = target.tls ? lib_.amqp_ssl_socket_new(state_) : lib_.amqp_tcp_socket_new(state_);
    if (socket == nullptr) return check(AMQP_STATUS_NO_MEMORY);
    if (target.tls) TRY_OK(set_tls(socket, target));
    const http::Address& host = target.hosts.front();
    const int status = lib_.amqp_socket_open_noblock(socket, host.host.c_str(), host.port, &kConnectTime);
    if (status == AMQP_STATUS_SSL_PEER_VERIFY_FAILED) {
      return Error(Errc::unavailable, "the broker's certificate is not trusted, has expired or is for another host");
    }
    if (status != AMQP_STATUS_OK)
      return Error(Errc::unavailable, fmt::format("cannot connect: {}", lib_.amqp_error_string2(status)));
    // No thread could send heartbeats while the connection is idle. The library has turned TCP's keepalive on.
    for (const int option : {TCP_KEEPIDLE, TCP_KEEPINTVL}) {
      ::setsockopt(lib_.amqp_get_sockfd(state_), IPPROTO_TCP, option, &kKeepaliveSeconds, sizeof kKeepaliveSeconds);
    }
    TRY_OK(check(lib_.amqp_set_handshake_timeout(state_, &kConfirmTime)));
    return check(lib_.amqp_set_rpc_timeout(state_, &kConfirmTime));
  }

  Result<void> set_tls(amqp_socket_t* socket, const Target& target) const {
    auto* const context = static_cast<SSL_CTX*>(lib_.amqp_ssl_socket_get_context(socket));
    // OpenSSL checks the host along with the chain, because the library's own check knows no IP addresses.
    lib_.amqp_ssl_socket_set_verify_hostname(socket, 0);
    X509_VERIFY_PARAM* const checks = SSL_CTX_get0_param(context);
    const char* const host = target.hosts.front().host.c_str();
    const bool named = X509_VERIFY_PARAM_set1_ip_asc(checks, host) == 1 || X509_VERIFY_PARAM_set1_host(checks, host, 0) == 1;
    if (!named || SSL_CTX_set_default_verify_paths(context) != 1 || SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1) {
      return check(AMQP_STATUS_SSL_ERROR);
    }
    if (!target.ca_file.empty() && lib_.amqp_ssl_socket_set_cacert(socket, target.ca_file.c_str()) != AMQP_STATUS_OK) {
      return Error(Errc::unavailable, target.ca_file + " has no PEM certificates");
    }
    if (target.cert_file.empty()) return {};
    if (lib_.amqp_ssl_socket_set_key(socket, target.cert_file.c_str(), target.key_file.c_str()) == AMQP_STATUS_OK) return {};
    return Error(Errc::unavailable,
                 fmt::format("{} and {} are not a PEM certificate and its key", target.cert_file, target.key_file));
  }

  Result<void> await_confirms(const StopFlag& cancelled) {
    while (!unconfirmed_.empty()) {
      lib_.amqp_maybe_release_buffers(state_);
      amqp_frame_t frame{};
      const int status = cancelled ? AMQP_STATUS_TIMEOUT : lib_.amqp_simple_wait_frame_noblock(state_, &frame, &kConfirmTime);
      // A broker does not notice that a blocked connection is closed, so new ones would pile up there.
      if (status == AMQP_STATUS_TIMEOUT && !blocked_.empty()) return Error(Errc::would_block, blocked_);
      TRY_OK(check(status));
      if (frame.frame_type == AMQP_FRAME_METHOD) TRY_OK(apply(frame.payload.method));
    }
    return {};
  }

  // A message that no queue takes is returned before it is acknowledged.
  Result<void> apply(const amqp_method_t& method) {
    if (method.id == AMQP_BASIC_ACK_METHOD) {
      const auto& ack = fields_of<amqp_basic_ack_t>(method);
      const auto first = ack.multiple != 0 ? unconfirmed_.begin() : unconfirmed_.lower_bound(ack.delivery_tag);
      unconfirmed_.erase(first, unconfirmed_.upper_bound(ack.delivery_tag));
    } else if (method.id == AMQP_CONNECTION_BLOCKED_METHOD) {
      blocked_ = "the broker blocks publishers: " + amqp_text(fields_of<amqp_connection_blocked_t>(method).reason);
    } else if (method.id == AMQP_CONNECTION_UNBLOCKED_METHOD) {
      blocked_.clear();
    } else {
      return refusal_of(method);
    }
    return {};
  }

  Result<void> check(int status) const {
    if (status == AMQP_STATUS_OK) return {};
    return Error(status == AMQP_STATUS_TIMEOUT ? Errc::deadline : Errc::end_of_stream, lib_.amqp_error_string2(status));
  }
  Result<void> check(const amqp_rpc_reply_t& reply) const {
    if (reply.reply_type == AMQP_RESPONSE_NORMAL) return {};
    if (reply.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION) return refusal_of(reply.reply);
    return Error(Errc::unavailable, fmt::format("cannot log in: {}", lib_.amqp_error_string2(reply.library_error)));
  }

  const AmqpLibrary& lib_;
  amqp_connection_state_t state_ = nullptr;
  std::string exchange_, routing_key_;
  std::uint64_t sent_ = 0;
  std::set<std::uint64_t> unconfirmed_;  // delivery tags
  std::string blocked_;                  // why; empty: it is not
};

}  // namespace

Result<std::unique_ptr<Connection>> amqp_connection() {
  static const AmqpLibrary kLibrary;
  TRY_OK(kLibrary.file.check("librabbitmq", "install librabbitmq4"));
  return std::make_unique<AmqpConnection>(kLibrary);
}

}  // namespace gabion::gateway::brokers
