#include "server/startup/vault_watch.h"

#include <algorithm>
#include <utility>

#include "common/log.h"

namespace gabion::serve {
namespace {

constexpr Duration kVaultLook = std::chrono::seconds(1);
constexpr Duration kRenewalIntervalMax = std::chrono::hours(1);
constexpr Duration kFirstRenewalRetry = std::chrono::seconds(2), kLongestRenewalRetry = std::chrono::minutes(1);
constexpr Duration kTrialInterval = std::chrono::hours(24);
constexpr Duration kTrialRetry = std::chrono::seconds(30);

}  // namespace

VaultWatch::VaultWatch(VaultTransit& vault, Clock& clock)
    : Periodic(clock, {"vault", "", kVaultLook}),
      vault_(vault),
      clock_(clock),
      credentials_(vault.credentials_digest()),
      next_trial_(clock.now() + kTrialInterval) {
  Periodic::start(thread_.executor());
}

// NOLINTNEXTLINE(bugprone-exception-escape): a task that cannot be stopped must end the process
VaultWatch::~VaultWatch() {
  pause();
  vault_.cancel();
  block_on(thread_.executor(), Periodic::stop());
}

void VaultWatch::watch(std::string wrapped) {
  const std::lock_guard lock(mutex_);
  wrapped_ = std::move(wrapped);
}

void VaultWatch::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_vault_failing", "1 while Vault would not decrypt the master key at this node's next start.", "",
               [this] { return failing_ ? 1.0 : 0.0; });
  registry.add("gabion_vault_token_expires_seconds", "Expiry time of the token in vault.token_file, in Unix seconds; 0: none.",
               "", token_expires_);
}

task<Result<void>> VaultWatch::step(Context) {
  if (std::string credentials = vault_.credentials_digest(); credentials != credentials_) {
    credentials_ = std::move(credentials);
    next_renewal_ = next_trial_ = TimePoint::min();
  }
  if (clock_.now() >= next_renewal_) co_await renew();
  if (clock_.now() >= next_trial_) co_await try_decryption();
  co_return Result<void>();
}

task<void> VaultWatch::renew() {
  const auto left = co_await vault_.renew_token();
  if (stopping()) co_return;
  const std::string problem = left ? "" : left.error().message;
  if (std::exchange(renewal_problem_, problem) != problem) {
    if (!left) LOG(warn, "serve", "cannot renew the Vault token", field("error", problem));
    next_trial_ = TimePoint::min();
  }
  renewal_pause_ = left ? Duration::zero() : std::clamp(2 * renewal_pause_, kFirstRenewalRetry, kLongestRenewalRetry);
  if (!left) {
    next_renewal_ = clock_.now() + renewal_pause_;
    co_return;
  }
  const auto now_seconds = static_cast<std::int64_t>(clock_.wall() / 1'000'000);
  token_expires_.set(*left ? now_seconds + **left / std::chrono::seconds(1) : 0);
  next_renewal_ = clock_.now() + (*left ? std::min(**left / 3, kRenewalIntervalMax) : kRenewalIntervalMax);
}

task<void> VaultWatch::try_decryption() {
  std::string wrapped;
  {
    const std::lock_guard lock(mutex_);
    wrapped = wrapped_;
  }
  if (wrapped.empty()) co_return;
  vault_.forget_login();
  const auto unwrapped = co_await vault_.unwrap(std::move(wrapped));
  if (stopping()) co_return;
  next_trial_ = clock_.now() + (unwrapped ? kTrialInterval : kTrialRetry);
  if (failing_.exchange(!unwrapped) == !unwrapped) co_return;
  if (unwrapped) {
    LOG(info, "serve", "Vault decrypts the master key again");
  } else {
    LOG(warn, "serve", "Vault does not decrypt the master key: this node would be sealed at its next start",
        field("error", unwrapped.error().message));
  }
}

}  // namespace gabion::serve
