// NATS through libnats. A message is confirmed when a JetStream stream has acknowledged it. The library's own JetStream calls
// take structures that change with each minor version, so this file sends plain requests, which work with whichever is installed.
#include <fmt/format.h>
#include <nats/nats.h>

#include <boost/json.hpp>
#include <set>

#include "common/shared_library.h"
#include "gateway/brokers/connection.h"

namespace gabion::gateway::brokers {
namespace {

constexpr int kExceedsStreamLimit = 10054;  // JetStream's err_code for a message above max_msg_size

struct NatsLibrary {
  SharedLibrary file{"libnats.so.3.10", "libnats.so.3.4", "libnats.so"};
  GABION_SHARED_FUNCTION(natsConnection_Connect);
  GABION_SHARED_FUNCTION(natsConnection_Destroy);
  GABION_SHARED_FUNCTION(natsConnection_GetLastError);
  GABION_SHARED_FUNCTION(natsConnection_PublishRequest);
  GABION_SHARED_FUNCTION(natsConnection_SubscribeSync);
  GABION_SHARED_FUNCTION(natsInbox_Create);
  GABION_SHARED_FUNCTION(natsInbox_Destroy);
  GABION_SHARED_FUNCTION(natsMsg_Destroy);
  GABION_SHARED_FUNCTION(natsMsg_GetData);
  GABION_SHARED_FUNCTION(natsMsg_GetDataLength);
  GABION_SHARED_FUNCTION(natsMsg_GetSubject);
  GABION_SHARED_FUNCTION(natsOptions_Create);
  GABION_SHARED_FUNCTION(natsOptions_Destroy);
  GABION_SHARED_FUNCTION(natsOptions_LoadCATrustedCertificates);
  GABION_SHARED_FUNCTION(natsOptions_LoadCertificatesChain);
  GABION_SHARED_FUNCTION(natsOptions_SetAllowReconnect);
  GABION_SHARED_FUNCTION(natsOptions_SetErrorHandler);
  GABION_SHARED_FUNCTION(natsOptions_SetExpectedHostname);
  GABION_SHARED_FUNCTION(natsOptions_SetName);
  GABION_SHARED_FUNCTION(natsOptions_SetSecure);
  GABION_SHARED_FUNCTION(natsOptions_SetSendAsap);
  GABION_SHARED_FUNCTION(natsOptions_SetTimeout);
  GABION_SHARED_FUNCTION(natsOptions_SetToken);
  GABION_SHARED_FUNCTION(natsOptions_SetURL);
  GABION_SHARED_FUNCTION(natsOptions_SetUserCredentialsFromFiles);
  GABION_SHARED_FUNCTION(natsOptions_SetUserInfo);
  GABION_SHARED_FUNCTION(natsOptions_SetWriteDeadline);
  GABION_SHARED_FUNCTION(natsStatus_GetText);
  GABION_SHARED_FUNCTION(natsSubscription_Destroy);
  GABION_SHARED_FUNCTION(natsSubscription_NextMsg);
  GABION_SHARED_FUNCTION(nats_GetLastError);
  GABION_SHARED_FUNCTION(nats_Open);
};

Result<void> check_acknowledgement(std::string_view reply) {
  boost::system::error_code ignored;
  const boost::json::value ack = boost::json::parse(reply, ignored);
  if (const auto* const error = ack.find_pointer("/error", ignored)) {
    const auto* const code = error->find_pointer("/err_code", ignored);
    return Error(code != nullptr && *code == kExceedsStreamLimit ? Errc::too_large : Errc::unavailable,
                 "JetStream rejected a message: " + boost::json::serialize(*error));
  }
  if (ack.find_pointer("/stream", ignored) != nullptr && ack.find_pointer("/seq", ignored) != nullptr) return {};
  return Error(Errc::unavailable, "a subscriber replied instead of a JetStream stream");
}

class NatsConnection final : public Connection {
 public:
  explicit NatsConnection(const NatsLibrary& library) : lib_(library) {}
  ~NatsConnection() override {
    lib_.natsSubscription_Destroy(replies_);
    lib_.natsConnection_Destroy(connection_);
    lib_.natsInbox_Destroy(inbox_);
    lib_.natsOptions_Destroy(options_);
  }

  Result<void> open(const Target& target, const std::string& secret) override {
    subject_ = target.path;
    TRY_OK(check(lib_.natsOptions_Create(&options_)));
    TRY_OK(check(lib_.natsOptions_SetURL(options_, ("nats://" + target.hosts.front().authority).c_str())));
    TRY_OK(check(lib_.natsOptions_SetName(options_, "gabion")));
    TRY_OK(check(lib_.natsOptions_SetAllowReconnect(options_, false)));
    TRY_OK(check(lib_.natsOptions_SetSendAsap(options_, true)));
    TRY_OK(check(lib_.natsOptions_SetTimeout(options_, kConnectSeconds * 1000)));
    TRY_OK(check(lib_.natsOptions_SetWriteDeadline(options_, kConfirmSeconds * 1000)));
    // Newer versions print to standard error without a handler.
    TRY_OK(
        check(lib_.natsOptions_SetErrorHandler(options_, [](natsConnection*, natsSubscription*, natsStatus, void*) {}, nullptr)));
    if (target.tls) TRY_OK(set_tls(target));
    if (!target.user.empty()) TRY_OK(check(lib_.natsOptions_SetUserInfo(options_, target.user.c_str(), secret.c_str())));
    if (!target.token_file.empty()) TRY_OK(check(lib_.natsOptions_SetToken(options_, secret.c_str())));
    if (!target.credentials_file.empty()) {
      TRY_OK(check(lib_.natsOptions_SetUserCredentialsFromFiles(options_, target.credentials_file.c_str(), nullptr)));
    }
    TRY_OK(check(lib_.natsConnection_Connect(&connection_, options_)));
    TRY_OK(check(lib_.natsInbox_Create(&inbox_)));
    return check(lib_.natsConnection_SubscribeSync(&replies_, connection_, fmt::format("{}.*", inbox_).c_str()));
  }

  Result<void> publish(const std::vector<Message>& messages, const StopFlag& cancelled) override {
    std::set<std::string> unconfirmed;  // by the subjects of their replies
    for (const Message& message : messages) {
      const std::string& reply = *unconfirmed.insert(fmt::format("{}.{}", inbox_, ++sent_)).first;
      TRY_OK(check(lib_.natsConnection_PublishRequest(connection_, subject_.c_str(), reply.c_str(), message.body.data(),
                                                      static_cast<int>(message.body.size()))));
    }
    while (!unconfirmed.empty()) {
      natsMsg* next = nullptr;
      TRY_OK(check(cancelled ? NATS_TIMEOUT : lib_.natsSubscription_NextMsg(&next, replies_, kConfirmSeconds * 1000)));
      const std::unique_ptr<natsMsg, void (*)(natsMsg*)> reply(next, lib_.natsMsg_Destroy);
      if (unconfirmed.erase(lib_.natsMsg_GetSubject(next)) == 0) continue;
      TRY_OK(check_acknowledgement({lib_.natsMsg_GetData(next), static_cast<std::size_t>(lib_.natsMsg_GetDataLength(next))}));
    }
    return {};
  }

 private:
  Result<void> set_tls(const Target& target) {
    TRY_OK(check(lib_.natsOptions_SetSecure(options_, true)));
    TRY_OK(check(lib_.natsOptions_SetExpectedHostname(options_, target.hosts.front().host.c_str())));
    if (!target.ca_file.empty()) TRY_OK(check(lib_.natsOptions_LoadCATrustedCertificates(options_, target.ca_file.c_str())));
    if (target.cert_file.empty()) return {};
    return check(lib_.natsOptions_LoadCertificatesChain(options_, target.cert_file.c_str(), target.key_file.c_str()));
  }

  Result<void> check(natsStatus status) const {
    if (status == NATS_OK) return {};
    if (status == NATS_NO_RESPONDERS) return Error(Errc::unavailable, "no JetStream stream takes the subject " + subject_);
    if (status == NATS_TIMEOUT && connection_ != nullptr) {
      const char* why = nullptr;
      if (lib_.natsConnection_GetLastError(connection_, &why) == NATS_NOT_PERMITTED) return Error(Errc::denied, why);
      return Error(Errc::deadline, "no JetStream stream has confirmed the messages to " + subject_ + " in time");
    }
    natsStatus last = NATS_OK;
    const char* const detail = lib_.nats_GetLastError(&last);
    std::string text = last == status && detail != nullptr ? detail : lib_.natsStatus_GetText(status);
    if (const auto end = text.find("): "); text.starts_with('(') && end != text.npos) text.erase(0, end + 3);  // "(conn.c:12): "
    return Error(status == NATS_MAX_PAYLOAD ? Errc::too_large : Errc::end_of_stream, std::move(text));
  }

  const NatsLibrary& lib_;
  std::string subject_;
  natsOptions* options_ = nullptr;
  natsConnection* connection_ = nullptr;
  natsInbox* inbox_ = nullptr;
  natsSubscription* replies_ = nullptr;
  std::uint64_t sent_ = 0;
};

}  // namespace

Result<std::unique_ptr<Connection>> nats_connection() {
  static const NatsLibrary kLibrary;
  TRY_OK(kLibrary.file.check("libnats", "install libnats3.4 on Debian 12, or else libnats-dev"));
  // Threads that use the library first would otherwise race to initialize it.
  static const natsStatus kOpened = kLibrary.nats_Open(-1);
  if (kOpened != NATS_OK) return Error(Errc::unavailable, fmt::format("libnats: {}", kLibrary.natsStatus_GetText(kOpened)));
  return std::make_unique<NatsConnection>(kLibrary);
}

}  // namespace gabion::gateway::brokers
