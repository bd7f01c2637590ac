// Counts what a request builds in memory for its response against the node's ResponseBudget (response_budget.h). Each connection
// has an account, and each large part of a response has a hold on it. For one request, on its thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/result.h"
#include "common/task.h"

namespace gabion::gateway::http {

class ResponseBudget;

// A part up to this size belongs to the connection's own memory. It takes no lock, and is never refused.
inline constexpr std::size_t kUncountedResponseBytes = 32 * KiB;
inline constexpr const char* kNoResponseMemory = "The server has no memory for this response now. Try again later.";

enum class ResponseUse {
  estimate,  // of a page that has not been read yet
  page,      // it can be dropped, and read again when there is room
  built,     // refusing it loses the work; only what exceeds the request's other holds is counted
};

class ResponseAccount {
 public:
  // `budget` must outlive the account; nullptr: nothing is counted.
  explicit ResponseAccount(ResponseBudget* budget) : budget_(budget) {}

  // Before each request of the connection. Until one of the next two is called, it counts as unauthenticated.
  void reset() {
    sender_ = Sender::unknown;
    is_sending_ = false;
  }
  void set_tenant(std::string_view name) {
    sender_ = Sender::tenant;
    tenant_ = name;
  }
  void set_operator() { sender_ = Sender::cluster_operator; }
  // Before each write. From the first one on, the client decides how long the memory is held.
  void begin_sending();

 private:
  friend class ResponseBudget;
  friend class ResponseHold;
  enum class Sender { unknown, tenant, cluster_operator };
  struct Party;

  ResponseBudget* const budget_;
  Sender sender_ = Sender::unknown;
  std::string tenant_;
  bool is_sending_ = false;
  std::size_t bytes_ = 0;   // of all holds
  Party* party_ = nullptr;  // set while there are bytes
};

// Its bytes are returned when it is destroyed, which must happen before the request ends.
class ResponseHold {
 public:
  explicit ResponseHold(ResponseAccount* account = nullptr) : account_(account) {}  // nullptr: nothing is counted
  ResponseHold(const ResponseHold&) = delete;
  ResponseHold& operator=(const ResponseHold&) = delete;
  ~ResponseHold() { release(); }

  ResponseAccount* account() const { return account_; }
  void set_account(ResponseAccount* account) { account_ = account; }  // while it holds nothing
  std::size_t bytes() const { return bytes_; }

  // False if there is no room; the hold is then unchanged. Shrinking always succeeds.
  [[nodiscard]] bool resize(std::size_t bytes, ResponseUse use = ResponseUse::built);
  // Waits until the hold can grow to `bytes`. exhausted: it could not in time.
  task<Result<void>> wait_to_grow(std::size_t bytes, ResponseUse use);
  void release() {
    if (bytes_ != 0) (void)resize(0);
  }

 private:
  ResponseAccount* account_;
  std::size_t bytes_ = 0;
};

}  // namespace gabion::gateway::http
