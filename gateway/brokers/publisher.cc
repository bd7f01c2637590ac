#include "gateway/brokers/publisher.h"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>
#include <thread>

#include "common/text_file.h"

namespace gabion::gateway::brokers {
namespace {

constexpr std::chrono::seconds kAttemptTime{30}, kStopTime{1};
constexpr std::size_t kAbandonedMax = 16;

Result<std::unique_ptr<Connection>> new_connection(const Target& target) {
  if (target.kind == "kafka") return kafka_connection();
  return target.kind == "nats" ? nats_connection() : amqp_connection();
}

// Also checks the other files, since the libraries do not say which one they cannot read.
Result<std::string> read_secret(const Target& target) {
  for (const std::string& file : {target.ca_file, target.cert_file, target.key_file, target.credentials_file}) {
    if (!file.empty()) TRY_OK(read_text_file(file, kPemBytesMax));
  }
  const std::string& file = target.token_file.empty() ? target.password_file : target.token_file;
  if (file.empty()) return std::string();
  return read_secret_file(file);
}

}  // namespace

Result<void> check_target(const Target& target) {
  TRY_OK(new_connection(target));
  TRY_OK(read_secret(target));
  return {};
}

// Belongs to its thread until `done` is set.
struct Publisher::Attempt {
  Target target;
  std::vector<Message> messages;
  std::unique_ptr<Connection> connection;
  Result<void> outcome;
  StopFlag done, cancelled;

  Result<void> publish() {
    if (connection) {
      // Brokers and firewalls close idle connections, which is no failure of the target.
      auto sent = connection->publish(messages, cancelled);
      if (sent || sent.error().code != Errc::end_of_stream || cancelled) return sent;
    }
    const auto secret = read_secret(target);
    if (!secret) return secret.error().as(Errc::unavailable);
    TRY(connection, new_connection(target));
    TRY_OK(connection->open(target, *secret));
    return connection->publish(messages, cancelled);
  }

  void run() {
    outcome = publish();
    if (!outcome && outcome.error().code != Errc::would_block) connection.reset();
    done.set();
  }
};

task<Result<void>> Publisher::run(std::shared_ptr<Attempt> attempt) {
  std::thread thread;
  try {
    thread = std::thread(&Attempt::run, attempt);
  } catch (const std::system_error& error) {
    co_return Error(Errc::exhausted, fmt::format("cannot start a thread: {}", error.what()));
  }
  const TimePoint end = clock_.now() + kAttemptTime;
  while (!attempt->done && !stopping_ && clock_.now() < end) co_await attempt->done.sleep(clock_, kStopTime);
  attempt->cancelled.set();
  if (!attempt->done) co_await attempt->done.sleep(clock_, kStopTime);
  if (!attempt->done) {
    thread.detach();
    abandoned_.push_back(attempt);
    co_return Error(Errc::deadline, "the broker does not respond");
  }
  thread.join();
  connection_ = std::move(attempt->connection);
  co_return attempt->outcome;
}

task<Result<void>> Publisher::publish(std::vector<Message> messages) {
  std::erase_if(abandoned_, [](const auto& attempt) { return attempt.expired(); });
  if (abandoned_.size() >= kAbandonedMax) {
    co_return Error(Errc::unavailable, fmt::format("{} connections to the broker hang: restart it or this node", kAbandonedMax));
  }
  const auto attempt = std::make_shared<Attempt>();
  attempt->target = target_;
  attempt->messages = std::move(messages);
  attempt->connection = std::move(connection_);
  auto sent = co_await run(attempt);
  if (sent || target_.kind == "kafka") co_return sent;  // librdkafka chooses among the hosts, and names them
  Error error(sent.error().code, fmt::format("{}: {}", target_.hosts.front().authority, sent.error().message));
  if (!connection_) std::rotate(target_.hosts.begin(), target_.hosts.begin() + 1, target_.hosts.end());
  co_return error;
}

}  // namespace gabion::gateway::brokers
