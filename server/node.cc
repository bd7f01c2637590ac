#include "server/node.h"

#include <fmt/format.h>

#include <cstdlib>

#include "common/async.h"
#include "common/crypto/aead.h"
#include "common/log.h"
#include "server/config/admin_port_note.h"
#include "server/config/descriptors.h"
#include "server/config/local_server.h"
#include "server/config/machine.h"
#include "server/config/permission_advice.h"
#include "server/config/variables.h"
#include "server/front.h"
#include "server/process/process.h"
#include "server/process/process_metrics.h"
#include "server/process/service_manager.h"
#include "server/startup/early_ports.h"
#include "server/startup/guarded_key.h"

namespace gabion::serve {
namespace {

constexpr int kExitUnavailable = 69;  // EX_UNAVAILABLE
constexpr int kExitRemoved = 77;      // EX_NOPERM

int refuse(const Error& error) {
  LOG(error, "serve", with_permission_advice(error));
  if (error.code == Errc::denied && error.is(kRemoved)) return kExitRemoved;
  return error.code == Errc::invalid || error.code == Errc::corrupt ? kExitConfig : kExitUnavailable;
}

void announce(const Config& config, const Storage& storage, const Front& front) {
  const char* scheme = config.speaks_tls() ? "https" : "http";
  const std::size_t missing = storage.drives_total() - storage.drives_up();
  if (missing != 0) {
    LOG(warn, "serve", "serving degraded: drives are missing", field("missing", missing), field("drives", storage.drives_total()),
        field("may_be_lost", storage.profile().parity));
  }
  if (storage.secrets().credentials_on_drives) {
    LOG(info, "serve", "the root credentials are stored on the drives; to print them, run: gabion credentials",
        field("access_key", storage.secrets().access_key));
  }
  if (const std::size_t connections = descriptor_budget(config).s3.connections; connections < config.connections) {
    LOG(info, "serve", "the open file limit allows fewer connections than limits.connections; raise it (ulimit -n, LimitNOFILE)",
        field("open_file_limit", open_file_limit()), field("connections", connections));
  }
  LOG(info, "serve", "serving", field("endpoint", fmt::format("{}://{}", scheme, config.listen)), field("port", front.port()),
      field("admin_port", front.admin_port()), field("web_port", front.web_port()),
      field("class", erasure::to_string(storage.profile())), field("drives", storage.drives_total()),
      field("version", GABION_VERSION), field("aes_gcm", engine_name(best_aead_engine())));
}

}  // namespace

int run_node(const Config& config, std::function<Result<Loaded>()> reload, gateway::console::Bundle bundle) {
  end_at_once_when_told();
  apply_log_settings(config);
  for (const UnknownVariable& unknown : unknown_variables(environ)) LOG(warn, "serve", unknown.warning());
  for (const std::string& warning : config.warnings) LOG(warn, "serve", warning);
  warn_if_processor_lacks_aes();
  if (auto raised = raise_limits(config.drives.size()); !raised) return refuse(raised.error());
  RealClock machine;
  SteeredClock clock(machine);
  SystemRng rng;
  MetricsRegistry registry;
  register_process_metrics(registry);

  Certificates certificates(config, clock, rng);
  if (auto opened = certificates.open(registry); !opened) return refuse(opened.error());
  IoThreads threads("io", pool_sizes(config).requests);
  const GetEnv getenv = [](const char* name) { return std::getenv(name); };
  const EarlyPorts::Options early{config, certificates.tls(), threads.executors(), clock, rng, registry};
  Seal seal(early);
  auto key_place = guarded_place(config, plain_place(getenv, config.drives), seal, threads.executors().front(), clock, registry);
  if (!key_place) return refuse(key_place.error());
  notify_status("opening the drives and waiting for a metadata quorum");
  OutageAlarm outage(config, threads.executor(), clock, rng);
  Storage storage(config, threads.executors(), clock, rng, registry, certificates);
  std::optional<Front> front;
  Services services(clock, registry);  // what it owns refers to those two
  std::optional<AdminPortNote> port_note;
  const auto start = [&]() -> Result<void> {
    std::optional<QuorumWait> wait(std::in_place, early);
    TRY_OK(storage.open(services, getenv, *key_place, [&](const std::string& reason) {
      wait->explain({storage.secrets().access_key, storage.secrets().secret_key}, reason);
      outage.report_waiting(storage, reason);
    }));
    wait.reset();
    front.emplace(storage, services, threads, bundle, outage);
    TRY_OK(services.start());  // so that the drives are closed cleanly if the rest is refused
    TRY_OK(front->open(certificates));
    services.at_start([&] { port_note.emplace(config, front->admin_port(), certificates.tls(), clock); });
    services.at_start([&] { front->set_serving(true); });
    services.add("certificates", Phase::waits, {}, certificates);
    return services.start();
  };
  const Result<void> started = start();
  std::optional<CredentialsNote> note;
  if (started) {
    // Without the master key, the drives do not open for a command either.
    const MasterKeyPlace& place = **key_place;
    const bool lends_key = storage.secrets().credentials_on_drives && place.where() != MasterKeyPlace::Where::drives;
    note.emplace(config, front->admin_port(), lends_key ? place.node_key() : NodeKey());
    announce(config, storage, *front);
    notify_ready("serving");
    wait_for_stop([&] {
      if (auto loaded = reload(); loaded) log::set_level(loaded->config.log_level);
      else LOG(error, "serve", "the configuration was not reloaded", field("error", loaded.error().message));
      certificates.reload();
    });
    front->set_serving(false);
    notify_stopping();
    block_on(threads.executor(), clock.sleep(std::chrono::seconds(config.shutdown_delay_seconds)));
  }
  block_on(IoThread("stop").executor(), services.stop());
  if (!started) return refuse(started.error());
  LOG(info, "serve", "stopped");
  return 0;
}

}  // namespace gabion::serve
