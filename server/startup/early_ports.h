// The ports of a node that does not serve yet, because it is sealed or has no quorum. Health checks say that it is live and not
// ready, and the admin API admits only the root credentials. While those are encrypted, it admits anybody: the
// master key then proves the right to unseal. Everything that is given outlives these objects.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/net/tls_context.h"
#include "gateway/http/server.h"
#include "server/admin/front/admin_front.h"
#include "server/admin/front/admin_handler.h"
#include "server/config/admin_port_note.h"
#include "server/config/http_options.h"
#include "server/config/local_server.h"
#include "server/keys/master_key.h"

namespace gabion::serve {

// Listens while it lives. Its constructor and destructor block.
class EarlyPorts {
 public:
  struct Options {
    const Config& config;
    std::shared_ptr<net::TlsContext> tls;  // nullptr: plain HTTP
    std::vector<Executor> executors;       // where requests are answered
    Clock& clock;
    Rng& rng;
    MetricsRegistry& metrics;
  };
  // `s3`: nullptr leaves the S3 port closed.
  EarlyPorts(const Options& options, const RootCredentials& root, AdminAnswers& api, gateway::http::Handler* s3);
  ~EarlyPorts();
  const Result<void>& opened() const { return opened_; }

 private:
  class RootAlone final : public gateway::iam::FixedCredentials {
   public:
    explicit RootAlone(RootCredentials root) : root_(std::move(root)) {}
    std::optional<gateway::iam::Credential> find(std::string_view access_key, std::string_view session_token) const override;

   private:
    const RootCredentials root_;
  };

  class UnsignedFront final : public gateway::http::Handler {
   public:
    explicit UnsignedFront(AdminAnswers& api) : api_(api) {}
    task<void> handle(gateway::http::Exchange& exchange) override;

   private:
    AdminAnswers& api_;
  };

  Result<void> open(gateway::http::Handler* s3);
  Result<std::uint16_t> listen(HttpPort port, const std::string& at, gateway::http::Handler& handler);

  const Options& options_;
  RootAlone credentials_;
  AdminFront front_;
  UnsignedFront unsigned_front_;
  AdminHandler admin_;
  gateway::http::HttpMetrics metrics_;
  std::vector<std::unique_ptr<gateway::http::HttpServer>> servers_;
  std::optional<CredentialsNote> note_;
  std::optional<AdminPortNote> port_note_;
  Result<void> opened_;
};

// Answers every request to the admin API with why the node has no quorum, from the first explain() on.
class QuorumWait final : private AdminAnswers {
 public:
  explicit QuorumWait(EarlyPorts::Options options) : options_(std::move(options)) {}
  void explain(const RootCredentials& root, std::string reason);

 private:
  task<AdminAnswer> answer(Context ctx, AdminRequest request) override;

  const EarlyPorts::Options options_;
  std::mutex mutex_;
  std::string reason_;  // guarded by mutex_
  std::optional<EarlyPorts> ports_;
};

}  // namespace gabion::serve
