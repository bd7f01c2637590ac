// Codes hashes and checks the access codes of links, and limits guessing in three ways:
//
// * A link allows kFreeGuesses wrong codes. Each further one doubles a delay, from a second up to kGuessDelayMax. This state is
//   in the link's record, so it holds across gateways and restarts. A right code, or an hour without a wrong one, forgives one.
//   So that one guesser cannot shut others out, addresses without a recent wrong code are exempt kExemptGuesses times an hour.
// * An address is refused for five minutes after five wrong codes in a row for one link, at this gateway: see iam::Passwords.
// * An address has kGuessesPerAddress wrong codes for all links in each kAddressWindow, at this gateway.
//
// An attempt is counted before its code is checked, so concurrent ones cannot exceed a limit. Thread-safe. All that it is given
// must outlive it.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

#include "gateway/links/link.pb.h"
#include "gateway/objects/call.h"

namespace gabion::gateway::iam {
class Passwords;
}

namespace gabion::gateway::links {

class Store;

inline constexpr std::uint32_t kFreeGuesses = 10, kExemptGuesses = 60;
inline constexpr WallMicros kGuessDelayMax = 600'000'000;
inline constexpr unsigned kGuessesPerAddress = 30;
inline constexpr Duration kAddressWindow = std::chrono::minutes(10);

inline constexpr s3::ErrorCode kCodeNeeded{"CodeNeeded", 403, "This link needs an access code."};
inline constexpr s3::ErrorCode kWrongCode{"WrongCode", 403, "The access code is wrong."};
// With the detail "Retry-After" if the wait is known.
inline constexpr s3::ErrorCode kTooManyGuesses{"TooManyAttempts", 429,
                                               "There were too many attempts. Try again in a few minutes."};

// Without surrounding white space, and with ASCII letters in lower case.
std::string normalize_code(std::string_view code);

// What stands for a client: its IPv4 address or its IPv6 /64. `peer` is as in RequestHead.
std::string client_network(std::string_view peer);

// For how long the link accepts no further attempt. `is_clean`: the address has sent no wrong code lately.
WallMicros guess_wait(const Guesses& guesses, WallMicros now, bool is_clean = false);
void count_guess(Guesses& guesses, WallMicros now);

// Counts attempts by client_network(). Thread-safe.
class AddressLimit {
 public:
  static constexpr std::size_t kAddressesMax = 65'536;  // further ones in a window are limited only by their links

  explicit AddressLimit(Clock& clock) : clock_(clock), window_end_(clock.now() + kAddressWindow) {}

  // Counts an attempt and returns zero, or returns how long the address must wait.
  Duration take(std::string_view peer);
  void give_back(std::string_view peer);
  bool is_clean(std::string_view peer);

 private:
  Clock& clock_;
  std::mutex mutex_;
  TimePoint window_end_;                                // guarded by mutex_
  std::unordered_map<std::string, unsigned> attempts_;  // guarded by mutex_
};

class Codes {
 public:
  Codes(iam::Passwords& passwords, Store& store, Clock& clock)
      : passwords_(passwords), store_(store), clock_(clock), addresses_(clock) {}

  // InvalidArgument for a code that is too short or too long. References must outlive the tasks.
  task<objects::Outcome<std::string>> make_verifier(const objects::Call& call, std::string code);
  // kCodeNeeded, kWrongCode or kTooManyGuesses.
  task<objects::Outcome<>> check(const objects::Call& call, const Record& link, std::string code);

 private:
  task<objects::Outcome<>> check_counted(const objects::Call& call, const Record& link, std::string code, bool is_clean);

  iam::Passwords& passwords_;
  Store& store_;
  Clock& clock_;
  AddressLimit addresses_;
};

}  // namespace gabion::gateway::links
