// What an ACME authority finds when it looks at http://HOST/.well-known/acme-challenge/TOKEN to see whether who asked for a
// certificate answers for the host. Thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace gabion::serve::acme {

inline constexpr std::string_view kChallengePath = "/.well-known/acme-challenge/";

class Challenges {
 public:
  void add(const std::string& token, std::string answer) {
    const std::lock_guard lock(mutex_);
    answers_[token] = std::move(answer);
  }
  void clear() {
    const std::lock_guard lock(mutex_);
    answers_.clear();
  }
  std::optional<std::string> find(std::string_view token) const {
    const std::lock_guard lock(mutex_);
    const auto it = answers_.find(token);
    return it == answers_.end() ? std::nullopt : std::optional(it->second);
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, std::string, std::less<>> answers_;  // by token
};

}  // namespace gabion::serve::acme
