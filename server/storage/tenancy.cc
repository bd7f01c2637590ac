#include "server/storage/tenancy.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"

namespace gabion::serve {

Tenancy::Tenancy(Needs needs) : needs_(std::move(needs)) {
  gateway::limits::Limiter::Options limits;
  limits.metadata = &needs_.metadata;
  limits.clock = &needs_.clock;
  limits.executor = needs_.executor;
  limits.threads = needs_.io_threads;
  limits.turns = needs_.config.turns;
  limits.worked = [processors = usable_processors()] { return processor_time() / processors; };
  limiter_ = std::make_unique<gateway::limits::Limiter>(limits);
  gateway::iam::Directory::Options directory;
  directory.tell = [this](const auto& tenants) { limiter_->follow(tenants); };
  directory.metadata = &needs_.metadata;
  directory.master = needs_.secrets.master_key;
  directory.root_key = needs_.secrets.access_key;
  directory.root_secret = needs_.secrets.secret_key;
  // A revocation holds on every node after a second. The interval and kLagMax are less, so requests rarely have to catch up.
  directory.patience = std::chrono::seconds(1);
  directory.interval = std::chrono::milliseconds(200);
  directory.clock = &needs_.clock;
  directory.executor = needs_.executor;
  directory.others = needs_.other_record;
  directory_ = std::make_unique<gateway::iam::Directory>(std::move(directory));
  gateway::iam::Accounts::Options accounts;
  accounts.metadata = &needs_.metadata;
  accounts.directory = directory_.get();
  accounts.clock = &needs_.clock;
  accounts.rng = &needs_.rng;
  passwords_ = std::make_unique<gateway::iam::Passwords>(passwords_thread_.executor(), needs_.clock, needs_.rng);
  accounts.passwords = passwords_.get();
  accounts_ = std::make_unique<gateway::iam::Accounts>(accounts);
}

void Tenancy::share_limits(const metadata::ClusterState& state) {
  const auto gateways =
      std::count_if(state.nodes().begin(), state.nodes().end(), [](const auto& node) { return node.gateway() && !node.out(); });
  limiter_->set_gateways(static_cast<unsigned>(gateways));
}

void Tenancy::open_ledger(gateway::data::DataStore& data, const ClusterId& cluster, NodeId self, std::function<bool()> leads) {
  auto sheets = gateway::usage::open_shared_sheets(fmt::format("{}-{}", cluster.to_hex(), to_string(self)));
  if (sheets)
    meter_.keep_in(*std::move(sheets));
  else
    LOG(warn, "usage", "a crash would lose the last seconds of traffic metering", field("error", sheets.error().message));
  gateway::usage::Bookkeeper::Options options;
  options.metadata = &needs_.metadata;
  options.data = &data;
  options.meter = &meter_;
  options.clock = &needs_.clock;
  options.source = fmt::format("{}-{:016x}", to_string(self), needs_.rng.next());
  options.node = self;
  options.leads = std::move(leads);
  bookkeeper_ = std::make_unique<gateway::usage::Bookkeeper>(std::move(options));
}

}  // namespace gabion::serve
