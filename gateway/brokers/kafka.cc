// Kafka through librdkafka. A message is confirmed when all in-sync replicas have it.
#include <fmt/format.h>
#include <librdkafka/rdkafka.h>
#include <openssl/x509.h>

#include <cstdlib>
#include <map>

#include "common/shared_library.h"
#include "common/text_file.h"
#include "gateway/brokers/connection.h"

namespace gabion::gateway::brokers {
namespace {

struct KafkaLibrary {
  SharedLibrary file{"librdkafka.so.1"};
  GABION_SHARED_FUNCTION(rd_kafka_conf_destroy);
  GABION_SHARED_FUNCTION(rd_kafka_conf_new);
  GABION_SHARED_FUNCTION(rd_kafka_conf_set);
  GABION_SHARED_FUNCTION(rd_kafka_conf_set_dr_msg_cb);
  GABION_SHARED_FUNCTION(rd_kafka_conf_set_error_cb);
  GABION_SHARED_FUNCTION(rd_kafka_conf_set_log_cb);
  GABION_SHARED_FUNCTION(rd_kafka_conf_set_opaque);
  GABION_SHARED_FUNCTION(rd_kafka_destroy);
  GABION_SHARED_FUNCTION(rd_kafka_err2str);
  GABION_SHARED_FUNCTION(rd_kafka_flush);
  GABION_SHARED_FUNCTION(rd_kafka_last_error);
  GABION_SHARED_FUNCTION(rd_kafka_new);
  GABION_SHARED_FUNCTION(rd_kafka_poll);
  GABION_SHARED_FUNCTION(rd_kafka_produce);
  GABION_SHARED_FUNCTION(rd_kafka_topic_destroy);
  GABION_SHARED_FUNCTION(rd_kafka_topic_new);
  GABION_SHARED_FUNCTION(rd_kafka_version);
};

using KafkaSettings = std::map<std::string, std::string>;

// librdkafka trusts either the system's CAs or those that it is given.
Result<std::string> with_system_cas(const std::string& ca_file) {
  const char* const chosen = std::getenv(X509_get_default_cert_file_env());
  const auto system = read_text_file(chosen != nullptr ? chosen : X509_get_default_cert_file(), kPemBytesMax);
  TRY(std::string own, read_text_file(ca_file, kPemBytesMax));
  return system ? *system + "\n" + own : own;
}

Result<KafkaSettings> kafka_settings(const Target& target, const std::string& password) {
  KafkaSettings out{
      {"client.id", "gabion"},
      {"acks", "all"},
      {"partitioner", "fnv1a"},  // as MinIO's client, so that a key stays in its partition
      {"message.timeout.ms", std::to_string(kConfirmSeconds * 1000)},
      {"socket.connection.setup.timeout.ms", std::to_string(kConnectSeconds * 1000)},
      {"topic.metadata.propagation.max.ms", "2000"},  // a missing topic is reported before the messages time out
      {"socket.nagle.disable", "true"},
      {"socket.keepalive.enable", "true"},
      {"ssl.endpoint.identification.algorithm", "https"},
      {"security.protocol", fmt::format("{}{}", target.user.empty() ? "" : "sasl_", target.tls ? "ssl" : "plaintext")},
  };
  std::string& servers = out["bootstrap.servers"];
  for (const http::Address& host : target.hosts) servers.append(servers.empty() ? "" : ",").append(host.authority);
  if (!target.user.empty()) {
    out["sasl.mechanism"] = target.sasl.empty() ? "PLAIN" : target.sasl;
    out["sasl.username"] = target.user;
    out["sasl.password"] = password;
  }
  if (target.tls && !target.ca_file.empty()) {
    TRY(out["ssl.ca.pem"], with_system_cas(target.ca_file));
  }
  if (!target.cert_file.empty()) {
    out["ssl.certificate.location"] = target.cert_file;
    out["ssl.key.location"] = target.key_file;
  }
  return out;
}

class KafkaConnection final : public Connection {
 public:
  explicit KafkaConnection(const KafkaLibrary& library) : lib_(library) {}
  ~KafkaConnection() override {
    if (topic_ != nullptr) lib_.rd_kafka_topic_destroy(topic_);
    if (producer_ != nullptr) lib_.rd_kafka_destroy(producer_);
  }

  Result<void> open(const Target& target, const std::string& secret) override {
    TRY(const KafkaSettings settings, kafka_settings(target, secret));
    char why[512] = "";
    rd_kafka_conf_t* const conf = lib_.rd_kafka_conf_new();
    lib_.rd_kafka_conf_set_opaque(conf, this);
    lib_.rd_kafka_conf_set_log_cb(conf, nullptr);
    lib_.rd_kafka_conf_set_error_cb(conf, on_error);
    lib_.rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    bool accepted = true;
    for (const auto& [name, value] : settings) {
      accepted = accepted && lib_.rd_kafka_conf_set(conf, name.c_str(), value.c_str(), why, sizeof why) == RD_KAFKA_CONF_OK;
    }
    if (accepted) producer_ = lib_.rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof why);
    if (producer_ == nullptr) {
      lib_.rd_kafka_conf_destroy(conf);
      return Error(Errc::unavailable, why);
    }
    topic_ = lib_.rd_kafka_topic_new(producer_, target.path.c_str(), nullptr);
    if (topic_ == nullptr) return error_of(lib_.rd_kafka_last_error());
    return {};
  }

  Result<void> publish(const std::vector<Message>& messages, const StopFlag& cancelled) override {
    if (confirmed_ != 0) lib_.rd_kafka_poll(producer_, 0);  // errors of the idle time say nothing about these messages
    failure_ = RD_KAFKA_RESP_ERR_NO_ERROR;
    cause_.clear();
    confirmed_ = 0;
    for (const Message& message : messages) {
      const int status =
          lib_.rd_kafka_produce(topic_, RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, const_cast<char*>(message.body.data()),
                                message.body.size(), message.key.data(), message.key.size(), nullptr);
      if (status != 0) return error_of(lib_.rd_kafka_last_error());
    }
    while (confirmed_ < messages.size()) {
      if (failure_ != RD_KAFKA_RESP_ERR_NO_ERROR) return error_of(failure_);
      if (cancelled) return error_of(RD_KAFKA_RESP_ERR__TIMED_OUT);
      lib_.rd_kafka_flush(producer_, 100);
    }
    return {};
  }

 private:
  // Both are called from within poll and flush.
  static void on_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
    auto& self = *static_cast<KafkaConnection*>(opaque);
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR)
      ++self.confirmed_;
    else
      self.failure_ = message->err;
  }
  static void on_error(rd_kafka_t*, int code, const char* reason, void* opaque) {
    auto& self = *static_cast<KafkaConnection*>(opaque);
    if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN)
      self.failure_ = RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN;
    else if (self.cause_.empty() || code != RD_KAFKA_RESP_ERR__TRANSPORT)
      self.cause_ = self.with_advice(reason);
  }

  std::string with_advice(std::string reason) const {
    constexpr std::string_view kCaSetting = "ssl.ca.location";
    constexpr int kCorrectScramVersion = 0x02060100;
    if (const auto at = reason.find(kCaSetting); at != reason.npos) reason.replace(at, kCaSetting.size(), "events.ca_file");
    if (reason.find("mechanism SCRAM") != reason.npos && lib_.rd_kafka_version() < kCorrectScramVersion) {
      reason += "; with Kafka 4, SCRAM needs librdkafka 2.6.1 or later";
    }
    return reason;
  }

  Error error_of(rd_kafka_resp_err_t code) const {
    std::string text = lib_.rd_kafka_err2str(code) + (cause_.empty() ? "" : ": " + cause_);
    if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) return {Errc::end_of_stream, cause_.empty() ? text : cause_};
    if (code == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT && cause_.empty()) text += ": a partition may lack a leader or in-sync replicas";
    const bool too_large = code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE || code == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
    return {too_large ? Errc::too_large : Errc::unavailable, std::move(text)};
  }

  const KafkaLibrary& lib_;
  rd_kafka_t* producer_ = nullptr;
  rd_kafka_topic_t* topic_ = nullptr;
  std::size_t confirmed_ = 0;
  rd_kafka_resp_err_t failure_ = RD_KAFKA_RESP_ERR_NO_ERROR;
  std::string cause_;
};

}  // namespace

Result<std::unique_ptr<Connection>> kafka_connection() {
  static const KafkaLibrary kLibrary;
  TRY_OK(kLibrary.file.check("librdkafka", "install librdkafka1"));
  return std::make_unique<KafkaConnection>(kLibrary);
}

}  // namespace gabion::gateway::brokers
