#include "server/startup/sealed.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <mutex>
#include <optional>

#include "common/async.h"
#include "common/log.h"
#include "gateway/s3/health.h"
#include "gateway/s3/respond.h"
#include "server/admin/keys/key_documents.h"
#include "server/keys/master_key.h"
#include "server/process/service_manager.h"

namespace gabion::serve {
namespace {

namespace http = gateway::http;
namespace s3 = gateway::s3;

constexpr Duration kAttemptInterval = std::chrono::seconds(5);
constexpr Duration kUnsealInterval = std::chrono::milliseconds(100);

// What is known of the seal, by all threads.
class Unsealing final : public AdminAnswers {
 public:
  Unsealing(std::string reason, std::function<Result<void>(const Seal::Keys&)> accept)
      : accept_(std::move(accept)), reason_(std::move(reason)) {}

  task<AdminAnswer> answer(Context, AdminRequest request) override {
    if (request.method != "POST" || request.path != "/admin/v1/unseal") {
      co_return admin_error(Error(Errc::unavailable, "this node is sealed: " + reason()));
    }
    auto keys = keys_in(request.body);
    if (keys) {
      const std::lock_guard lock(accepting_);
      if (auto accepted = accept_(*keys); !accepted) keys = accepted.error();
    }
    if (!keys) co_return admin_error(keys.error());
    give(*std::move(keys));
    AdminAnswer answer;
    answer.body = boost::json::serialize(doc::write(doc::Unsealed()));
    co_return answer;
  }

  std::string reason() const {
    const std::lock_guard lock(mutex_);
    return reason_;
  }
  void explain(std::string reason) {
    const std::lock_guard lock(mutex_);
    reason_ = std::move(reason);
  }
  void give(Seal::Keys keys) {
    const std::lock_guard lock(mutex_);
    keys_ = std::move(keys);
  }
  std::optional<Seal::Keys> keys() const {
    const std::lock_guard lock(mutex_);
    return keys_;
  }

 private:
  static Result<Seal::Keys> keys_in(const std::string& body) {
    boost::system::error_code code;
    const auto parsed = boost::json::parse(body, code);
    const auto* text = !code && parsed.is_object() ? parsed.get_object().if_contains("masterKey") : nullptr;
    if (text == nullptr || !text->is_string()) return Error(Errc::invalid, "\"masterKey\" must be 64 hexadecimal digits");
    return parse_master_keys(text->get_string());
  }

  const std::function<Result<void>(const Seal::Keys&)> accept_;
  std::mutex accepting_;
  mutable std::mutex mutex_;
  std::string reason_;              // guarded by mutex_, as the next
  std::optional<Seal::Keys> keys_;
};

// What clients of S3 hear.
class SealedGateway final : public http::Handler {
 public:
  SealedGateway(const Unsealing& seal, const std::vector<std::string>& domains) : seal_(seal), domains_(domains) {}
  task<void> handle(http::Exchange& exchange) override {
    s3::Request request(exchange);
    if (!s3::is_health_check(exchange.head(), domains_) || s3::may_name_object(exchange.head())) {
      co_await s3::respond_error(request, s3::S3Error(s3::kServiceUnavailable, "This server is sealed: " + seal_.reason()));
      co_return;
    }
    const bool asks_for_life = exchange.head().path().ends_with("/live");
    exchange.set_header("Content-Type", "text/plain");
    auto sent = co_await exchange.respond(asks_for_life ? 200 : 503, asks_for_life ? "ok\n" : "sealed\n");
    (void)sent;  // the peer went away: nothing is left to do
  }

 private:
  const Unsealing& seal_;
  const std::vector<std::string>& domains_;
};

}  // namespace

Seal::Seal(Options options) : options_(std::move(options)) {
  options_.metrics.add("gabion_sealed", "1 while this node is sealed and waits for its master key.", "",
                       [this] { return sealed_ ? 1.0 : 0.0; });
}

Result<Seal::Keys> Seal::wait(const RootCredentials& root, std::string reason, std::function<Result<void>(const Keys&)> accept,
                              std::function<task<Result<Keys>>()> attempt) {
  LOG(warn, "serve", "this node is sealed; supply its master key with: gabion admin unseal", field("reason", reason));
  Unsealing seal(std::move(reason), std::move(accept));
  SealedGateway gateway(seal, options_.config.domains);
  const EarlyPorts ports(options_, root, seal, &gateway);
  TRY_OK(ports.opened());
  sealed_ = true;
  // `systemctl start` must return, so that the operator or a script can go on to unseal the node.
  notify_ready("sealed: waiting for the master key (gabion admin unseal)");
  const Executor executor = options_.executors.front();
  for (TimePoint tried = options_.clock.now(); !seal.keys();) {
    block_on(executor, options_.clock.sleep(kUnsealInterval));
    if (!attempt || options_.clock.now() - tried < kAttemptInterval) continue;
    auto found = block_on(executor, attempt());
    if (found) seal.give(*std::move(found));
    else seal.explain(found.error().message);
    tried = options_.clock.now();
  }
  sealed_ = false;
  notify_status("unsealed: waiting for a metadata quorum");
  LOG(info, "serve", "this node is unsealed");
  return *seal.keys();
}

}  // namespace gabion::serve
