// Failure is an Error for the user with what the client needs to decide on it. Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "common/result.h"

namespace gabion::sync::remote {

struct Failure : Error {
  Failure() = default;
  Failure(Error error) : Error(std::move(error)) {}
  Failure(Errc kind, std::string text) : Error(kind, std::move(text)) {}

  std::string reason;          // the server's error code
  bool is_transient = false;   // the same request may succeed in a moment
  bool made_progress = false;  // a repetition has less to do
  bool is_forbidden = false;   // the user may not make this change

  bool is_of_network() const { return is_transient && reason.empty(); }
};

template <class T = void>
using Outcome = Expected<T, Failure>;

// An error as the server states it.
struct Refusal {
  int status = 0;
  std::string code;
  std::string message;
};

// What a request does to a disk, which tells what AccessDenied means.
enum class Access { none, read, write };

Failure explain(const Refusal& refusal, Access access);
// For a response that is not from Gabion. `location` is that of a redirection.
Failure explain_foreign(std::string_view origin, int status, std::string_view location);
Failure transient(std::string message);
Failure malformed_response();
Failure interrupted();
Failure file_changed();

// At most 300 bytes of valid UTF-8 without control characters.
std::string printable(std::string_view text);

}  // namespace gabion::sync::remote
