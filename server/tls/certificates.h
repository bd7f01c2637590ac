// The certificates that this node shows to clients: from files, or fetched by ACME. Once a few seconds it looks whether the files
// hold others, and whether one is due; whoever replaces a file need not tell. Composed by the node: open(), start(), stop().
#pragma once

#include <memory>
#include <mutex>

#include "common/async.h"
#include "common/metrics.h"
#include "common/net/tls_context.h"
#include "common/rng.h"
#include "common/stop_flag.h"
#include "metadata/cluster/heartbeat.pb.h"
#include "server/config/config.h"
#include "server/config/threads.h"
#include "server/tls/acme/renewal.h"

namespace gabion::serve {

class Certificates {
 public:
  Certificates(const Config& config, Clock& clock, Rng& rng) : config_(config), clock_(clock), rng_(rng) {}

  // Reads them; does nothing when the configuration names none. The metrics tell when each ends.
  Result<void> open(MetricsRegistry& registry);
  // nullptr: clients speak plain HTTP.
  const std::shared_ptr<net::TlsContext>& tls() const { return tls_; }
  const acme::Challenges& challenges() const { return challenges_; }
  // Once challenges can be answered.
  void start();
  task<void> stop();
  // Reads the files now, and says so in the log.
  void reload();
  // For health. Thread-safe.
  std::vector<metadata::cluster::CertificateFault> faults() const;

 private:
  Result<void> open_renewal(std::vector<net::CertificateFiles>& files);
  task<void> watch();
  void look();
  void renew();
  bool pause(Duration duration);
  void note_loaded(const Result<void>& loaded);
  void set_acme_error(std::string error);

  const Config& config_;
  Clock& clock_;
  Rng& rng_;
  std::shared_ptr<net::TlsContext> tls_;
  struct Served {
    std::string file;
    WallMicros not_after = 0, warn_from = 0;
  };
  mutable std::mutex mutex_;             // guards the next three
  std::vector<Served> served_;           // as the files are ordered
  std::string acme_error_, load_error_;  // empty: the last attempt succeeded
  acme::Challenges challenges_;
  std::unique_ptr<acme::Renewal> renewal_;
  std::unique_ptr<acme::Transport> transport_;
  StopFlag stopping_;
  Gate gate_;
  std::unique_ptr<IoThread> thread_;  // for what blocks: files, and waiting for the authority
};

}  // namespace gabion::serve
