#include "gateway/links/codes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/http/endpoint.h"
#include "gateway/iam/passwords.h"
#include "gateway/links/links.h"
#include "gateway/links/store.h"

namespace gabion::gateway::links {
namespace {

constexpr WallMicros kGuessSecond = 1'000'000, kGuessHour = 3600 * kGuessSecond;
constexpr std::uint32_t kGuessDoublingsMax = 10;  // reaches kGuessDelayMax

Failure must_wait(WallMicros wait) {
  const std::uint64_t seconds = (wait + kGuessSecond - 1) / kGuessSecond;
  const bool in_minutes = seconds > 90;
  const std::uint64_t shown = in_minutes ? (seconds + 59) / 60 : seconds;
  return Failure(kTooManyGuesses, fmt::format("There were too many wrong codes. Try again in {} {}{}.", shown,
                                              in_minutes ? "minute" : "second", shown == 1 ? "" : "s"))
      .with("Retry-After", std::to_string(seconds));
}

// Takes back the attempt that count_guess() added to `before` at `at`. A right code also forgives a wrong one.
void forgive_guess(Guesses& guesses, const Guesses& before, WallMicros at, bool is_right) {
  const auto less = [](auto count) { return count == 0 ? count : count - 1; };
  if (guesses.last_us() == at && guesses.total() == before.total() + 1) {
    guesses = before;
  } else {
    guesses.set_recent(less(guesses.recent()));
    guesses.set_total(less(guesses.total()));
    if (guess_wait(before, at) != 0) guesses.set_exempt(less(guesses.exempt()));
  }
  if (is_right) guesses.set_recent(less(guesses.recent()));
}

std::uint32_t exempt_guesses(const Guesses& guesses, WallMicros now) {
  return guesses.exempt_hour() == now / kGuessHour ? guesses.exempt() : 0;
}

}  // namespace

std::string client_network(std::string_view peer) {
  const auto endpoint = http::Endpoint::parse(peer);
  if (!endpoint) return std::string(peer);
  const bool is_ipv4 = endpoint->to_string().front() != '[';
  return hex_encode(std::as_bytes(std::span(endpoint->ip.address)).first(is_ipv4 ? 16 : 8));
}

std::string normalize_code(std::string_view code) {
  constexpr std::string_view kSpace = " \t\r\n";
  code.remove_prefix(std::min(code.find_first_not_of(kSpace), code.size()));
  return to_lower(code.substr(0, code.find_last_not_of(kSpace) + 1));
}

WallMicros guess_wait(const Guesses& guesses, WallMicros now, bool is_clean) {
  if (guesses.recent() < kFreeGuesses || (is_clean && exempt_guesses(guesses, now) < kExemptGuesses)) return 0;
  const WallMicros delay =
      std::min(kGuessSecond << std::min(guesses.recent() - kFreeGuesses, kGuessDoublingsMax), kGuessDelayMax);
  return delay - std::min(delay, now - std::min(now, guesses.last_us()));
}

void count_guess(Guesses& guesses, WallMicros now) {
  if (guess_wait(guesses, now) != 0) {
    guesses.set_exempt(exempt_guesses(guesses, now) + 1);
    guesses.set_exempt_hour(now / kGuessHour);
  }
  const std::uint64_t forgiven = std::min<std::uint64_t>((now - std::min(now, guesses.last_us())) / kGuessHour, guesses.recent());
  guesses.set_recent(std::min(guesses.recent() - static_cast<std::uint32_t>(forgiven) + 1, kFreeGuesses + kGuessDoublingsMax));
  guesses.set_last_us(now);
  guesses.set_total(guesses.total() + 1);
}

Duration AddressLimit::take(std::string_view peer) {
  const std::string network = client_network(peer);
  const TimePoint now = clock_.now();
  const std::lock_guard lock(mutex_);
  if (now >= window_end_) {
    attempts_.clear();
    window_end_ = now + kAddressWindow;
  }
  if (attempts_.size() >= kAddressesMax && !attempts_.contains(network)) return {};
  unsigned& count = attempts_[network];
  if (count >= kGuessesPerAddress) return window_end_ - now;
  ++count;
  return {};
}

void AddressLimit::give_back(std::string_view peer) {
  const std::string network = client_network(peer);
  const std::lock_guard lock(mutex_);
  const auto found = attempts_.find(network);
  if (found != attempts_.end() && --found->second == 0) attempts_.erase(found);
}

bool AddressLimit::is_clean(std::string_view peer) {
  const std::string network = client_network(peer);
  const std::lock_guard lock(mutex_);
  return clock_.now() >= window_end_ || !attempts_.contains(network);
}

task<Outcome<std::string>> Codes::make_verifier(const objects::Call& call, std::string code) {
  code = normalize_code(code);
  if (code.size() < kCodeBytesMin || code.size() > kCodeBytesMax || !is_valid_utf8(code)) {
    co_return Failure(s3::kInvalidArgument,
                      fmt::format("The code must be text of {} to {} bytes.", kCodeBytesMin, kCodeBytesMax));
  }
  auto verifier = co_await passwords_.make_verifier(call.bucket.record.owner(), std::move(code));
  if (!verifier) co_return objects::failure(call, verifier.error());
  co_return *std::move(verifier);
}

task<Outcome<>> Codes::check(const objects::Call& call, const Record& link, std::string code) {
  code = normalize_code(code);
  if (code.empty()) co_return Failure(kCodeNeeded);
  const std::string_view peer = call.transport().peer;
  const bool is_clean = addresses_.is_clean(peer);
  if (const WallMicros wait = guess_wait(link.guesses(), clock_.wall(), is_clean)) co_return must_wait(wait);
  if (const Duration wait = addresses_.take(peer); wait > Duration()) {
    co_return must_wait(static_cast<WallMicros>(std::chrono::ceil<std::chrono::microseconds>(wait).count()));
  }
  auto checked = co_await check_counted(call, link, std::move(code), is_clean);
  if (checked) addresses_.give_back(peer);
  co_return checked;
}

task<Outcome<>> Codes::check_counted(const objects::Call& call, const Record& link, std::string code, bool is_clean) {
  Guesses before;
  WallMicros now = 0, wait = 0;
  const Store::Edit count = [&](Record& stored) {
    before = stored.guesses();
    now = clock_.wall();
    wait = guess_wait(before, now, is_clean);
    if (wait == 0) count_guess(*stored.mutable_guesses(), now);
  };
  const auto counted = co_await store_.update(call.context, link.id(), count);
  if (!counted)
    co_return counted.error().code == Errc::not_found ? Failure(kNoSuchLink) : objects::failure(call, counted.error());
  if (wait != 0) co_return must_wait(wait);

  std::string guesser = link.id() + '/' + client_network(call.transport().peer);
  const auto is_right = co_await passwords_.check(link.creator().tenant(), std::move(guesser), std::move(code), link.verifier());
  if (is_right && !*is_right) co_return Failure(kWrongCode);
  // If this fails, the link has one wrong code too many, which is the safe side.
  const Store::Edit forgive = [&](Record& stored) {
    forgive_guess(*stored.mutable_guesses(), before, now, is_right.has_value());
  };
  (void)co_await store_.update(call.context, link.id(), forgive);
  if (!is_right) co_return Failure(kTooManyGuesses);
  co_return Outcome<>();
}

}  // namespace gabion::gateway::links
