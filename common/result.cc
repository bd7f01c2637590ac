#include "common/result.h"

#include <cerrno>
#include <cstring>
#include <ostream>
#include <stdexcept>

#include "common/check.h"
#include "common/planted_bugs.h"

namespace gabion {

Error::Error() noexcept = default;
Error::Error(Errc c, std::string text) noexcept : code(c), message(std::move(text)) {
  if (planted(Bug::longer_messages)) message += " [and more]";
}
Error::Error(Errc c, std::string text, Cause cause) : Error(c, std::move(text)) {
  cause_ = std::make_shared<const Cause>(std::move(cause));
}
Error::Error(const Error& other) = default;
Error::Error(Error&& other) noexcept = default;
Error& Error::operator=(const Error& other) = default;
Error& Error::operator=(Error&& other) noexcept = default;
Error::~Error() = default;

const Cause& Error::cause() const {
  static const Cause none;
  return cause_ ? *cause_ : none;
}

bool Error::is(std::string_view reason) const { return cause_ && cause_->reason == reason; }

Error Error::as(Errc other) const {
  Error out = *this;
  out.code = other;
  return out;
}

Error Error::within(std::string_view context) const { return with_message(std::string(context) + ": " + message); }

Error Error::followed_by(std::string_view text) const { return with_message(message + std::string(text)); }

Error Error::with_message(std::string text) const {
  Error out(code, std::move(text));
  out.cause_ = cause_;
  return out;
}

std::string_view to_string(Errc code) {
  switch (code) {
    case Errc::not_found: return "not_found";
    case Errc::already_exists: return "already_exists";
    case Errc::conflict: return "conflict";
    case Errc::invalid: return "invalid";
    case Errc::denied: return "denied";
    case Errc::too_large: return "too_large";
    case Errc::unavailable: return "unavailable";
    case Errc::deadline: return "deadline";
    case Errc::exhausted: return "exhausted";
    case Errc::corrupt: return "corrupt";
    case Errc::would_block: return "would_block";
    case Errc::unknown_outcome: return "unknown_outcome";
    case Errc::not_leader: return "not_leader";
    case Errc::cancelled: return "cancelled";
    case Errc::end_of_stream: return "end_of_stream";
    case Errc::internal: return "internal";
    case Errc::moved: return "moved";
  }
  return "unknown";
}

std::ostream& operator<<(std::ostream& out, const Error& error) {
  return out << to_string(error.code) << ": " << error.message;
}

void expected_detail::abort_without_value() noexcept {
  check_failed("has_value()", "the value of a failed result is used", __FILE__, __LINE__);
}

void throw_exception_from_error(const Error& error) {
  throw std::runtime_error(std::string(to_string(error.code)) + ": " + error.message);
}

Error errno_error(int error_number, std::string_view what, std::string_view subject) {
  std::string text(what);
  if (!subject.empty()) text.append(" ").append(subject);
  text.append(": ").append(std::strerror(error_number));
  const Error error(Errc::unavailable, std::move(text), {.error_number = error_number});
  switch (error_number) {
    case ENOENT: return error.as(Errc::not_found);
    case EEXIST: return error.as(Errc::already_exists);
#ifdef EDQUOT
    case EDQUOT:
#endif
    case ENOSPC: return error.as(Errc::exhausted);
    case EACCES:
    case EPERM: return error.as(Errc::denied);
    case EAGAIN: return error.as(Errc::would_block);
    default: return error;
  }
}

}  // namespace gabion
