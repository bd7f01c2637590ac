#include "gateway/iam/passwords.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>

#include "common/async.h"
#include "common/check.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::iam {
namespace {

// A verifier is one byte for the cost, the salt, and what came of both.
constexpr std::size_t kSaltBytes = 16;
constexpr std::size_t kHashBytes = 32;
constexpr std::size_t kVerifierBytes = 1 + kSaltBytes + kHashBytes;
constexpr unsigned kCostMax = 20;
constexpr std::uint64_t kBlock = 8, kPasses = 3;

constexpr unsigned kWaitingMax = 16;
constexpr std::uint32_t kWrongMax = 5;
constexpr Duration kWrongPause = std::chrono::minutes(5);
constexpr std::size_t kFailuresKept = 100'000;

constexpr std::uint32_t kLengthMin = 8;
constexpr int kKindsMin = 3;

std::string scrypt(const std::string& password, std::string_view how) {
  const std::uint64_t cost = 1ull << static_cast<unsigned char>(how.front());
  const std::string_view salt = how.substr(1, kSaltBytes);
  std::string hash(kHashBytes, '\0');
  const int done = EVP_PBE_scrypt(password.data(), password.size(), reinterpret_cast<const unsigned char*>(salt.data()),
                                  salt.size(), cost, kBlock, kPasses, 256 * (cost + 16) * kBlock,
                                  reinterpret_cast<unsigned char*>(hash.data()), hash.size());
  GABION_CHECK(done == 1, "a password cannot be hashed");
  return hash;
}

// Which kinds of characters a password has.
struct Characters {
  explicit Characters(std::string_view password) {
    for (const char c : password) {
      (c >= 'a' && c <= 'z' ? lower : c >= 'A' && c <= 'Z' ? upper : c >= '0' && c <= '9' ? digit : other) = true;
    }
  }
  int kinds() const { return lower + upper + digit + other; }
  bool lower = false, upper = false, digit = false, other = false;
};

Error wanting(std::string_view what) { return {Errc::invalid, fmt::format("The password must {}.", what)}; }

}  // namespace

PasswordPolicy default_password_policy() {
  PasswordPolicy policy;
  policy.set_length_min(kLengthMin);
  return policy;
}

Result<void> check_password(const Tenant& tenant, std::string_view user, std::string_view password) {
  const PasswordPolicy policy = tenant.has_password_policy() ? tenant.password_policy() : default_password_policy();
  const bool plain = std::all_of(password.begin(), password.end(), [](char c) { return c >= ' ' && c <= '~'; });
  if (!plain && !is_valid_utf8(password)) return wanting("be text");
  if (password.size() < policy.length_min()) return wanting(fmt::format("have at least {} characters", policy.length_min()));
  if (password.size() > kPasswordMax) return wanting(fmt::format("have at most {} characters", kPasswordMax));
  if (equals_ignoring_case(password, user)) return wanting("not be the name of the user");
  const Characters has(password);
  if (!tenant.has_password_policy()) {
    return has.kinds() >= kKindsMin ? Result<void>()
                                    : wanting("mix three of these: lower case, upper case, numbers, other characters");
  }
  if (policy.lower_case() && !has.lower) return wanting("have a letter in lower case");
  if (policy.upper_case() && !has.upper) return wanting("have a letter in upper case");
  if (policy.numbers() && !has.digit) return wanting("have a number");
  if (policy.symbols() && !has.other) return wanting("have a character that is neither letter nor number");
  return {};
}

task<Result<std::string>> Passwords::derive(std::string tenant, std::string password, std::string how) {
  return run(std::move(tenant), [password = std::move(password), how = std::move(how)] { return scrypt(password, how); });
}

task<Result<std::string>> Passwords::run(std::string tenant, std::function<std::string()> work) {
  {
    const std::lock_guard lock(mutex_);
    if (waiting_.size() >= kWaitingMax || waiting_.count(tenant) >= kWaitingMax / 2) {
      co_return Error(Errc::exhausted, "too many password checks are in progress");
    }
    waiting_.insert(tenant);
  }
  std::string hash = co_await offload(worker_, std::move(work));
  const std::lock_guard lock(mutex_);
  waiting_.erase(waiting_.find(tenant));
  co_return hash;
}

task<Result<std::string>> Passwords::make_verifier(std::string tenant, std::string password) {
  std::string how(1 + kSaltBytes, static_cast<char>(cost_));
  rng_.fill(std::as_writable_bytes(std::span(how).subspan(1)));
  CO_TRY(const std::string hash, co_await derive(std::move(tenant), std::move(password), how));
  co_return how + hash;
}

task<Result<bool>> Passwords::check(std::string tenant, std::string user, std::string password, std::string verifier) {
  // Callers choose how long names are. A new password has a new verifier, which ends a lockout on every node.
  const std::string whose = sha256(as_bytes(sha256(as_bytes(verifier)) + tenant + "/" + to_lower(user)));
  const Error guessing(Errc::exhausted, "too many failed password attempts; please wait a few minutes");
  if (must_wait(whose)) co_return guessing;
  const bool known = verifier.size() == kVerifierBytes && static_cast<unsigned char>(verifier.front()) <= kCostMax;
  if (!known) verifier.assign(kVerifierBytes, static_cast<char>(cost_));
  CO_TRY(const std::string hash, co_await derive(std::move(tenant), std::move(password), verifier));
  if (must_wait(whose)) co_return guessing;  // others of his were before it in the line
  const bool good = equal_in_constant_time(hash, std::string_view(verifier).substr(1 + kSaltBytes)) && known;
  note(whose, good);
  co_return good;
}

bool Passwords::must_wait(const std::string& whose) {
  const std::lock_guard lock(mutex_);
  const auto found = failures_.find(whose);
  if (found == failures_.end()) return false;
  if (clock_.now() - found->second.last < kWrongPause) return found->second.count >= kWrongMax;
  failures_.erase(found);
  return false;
}

void Passwords::note(const std::string& whose, bool good) {
  const std::lock_guard lock(mutex_);
  if (good) {
    failures_.erase(whose);
    return;
  }
  const TimePoint now = clock_.now();
  if (failures_.size() >= kFailuresKept) {
    std::erase_if(failures_, [&](const auto& wrong) { return now - wrong.second.last >= kWrongPause; });
  }
  if (failures_.size() >= kFailuresKept) return;  // as many as can be tried in that time are kept
  Failures& wrong = failures_[whose];
  ++wrong.count;
  wrong.last = now;
}

}  // namespace gabion::gateway::iam
