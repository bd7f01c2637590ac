#include "client/sync/app/commands/browser_login.h"

#include <array>
#include <thread>

#include "client/sync/app/terminal.h"
#include "client/sync/platform/system.h"
#include "common/encoding.h"
#include "common/rng.h"

namespace gabion::sync::app {
namespace {

constexpr std::chrono::seconds kApprovalPoll(2), kApprovalTimeout(600);

}  // namespace

Result<remote::DeviceKey> log_in_with_browser(remote::Account& account, const std::string& device) {
  std::array<std::byte, 32> random{};
  SystemRng().fill(random);
  const std::string secret = hex_encode(random);
  auto state = account.log_in_with_secret(secret, device);
  if (!state) return state.error();
  if (const auto* const approval = std::get_if<remote::Approval>(&*state)) {
    print_line("Open this address in a browser, on any computer, and sign in:", stderr);
    print_line("  " + approval->url, stderr);
    print_line("Then enter the code " + approval->code, stderr);
    open_in_browser(approval->url);
  }
  const auto deadline = std::chrono::steady_clock::now() + kApprovalTimeout;
  while (!state || !std::holds_alternative<remote::DeviceKey>(*state)) {
    const bool is_late = std::chrono::steady_clock::now() >= deadline;
    if (!state && (is_late || state.error().code != Errc::unavailable)) return state.error();
    if (is_late) return Error(Errc::denied, "The device was not approved within ten minutes. Run the command again.");
    std::this_thread::sleep_for(kApprovalPoll);
    state = account.log_in_with_secret(secret, device);
  }
  return std::get<remote::DeviceKey>(*std::move(state));
}

}  // namespace gabion::sync::app
