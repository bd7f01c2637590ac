#include "gateway/aws/error.h"

#include <ostream>
#include <stdexcept>

#include "common/disk/drive_full.h"
#include "common/encoding.h"

namespace gabion::gateway::s3 {

S3Error::S3Error() noexcept = default;
S3Error::S3Error(const ErrorCode& c) : code(&c), message(c.message) {}
S3Error::S3Error(const ErrorCode& c, std::string text) noexcept : code(&c), message(std::move(text)) {}
S3Error::S3Error(const S3Error& other) = default;
S3Error::S3Error(S3Error&& other) noexcept = default;
S3Error& S3Error::operator=(const S3Error& other) = default;
S3Error& S3Error::operator=(S3Error&& other) noexcept = default;
S3Error::~S3Error() = default;

S3Error&& S3Error::with(std::string_view member, std::string value) && {
  details.emplace_back(member, std::move(value));
  return std::move(*this);
}

std::ostream& operator<<(std::ostream& out, const S3Error& error) {
  out << (error.code ? error.code->name : "(no error)") << ": " << error.message;
  for (const auto& [name, value] : error.details) out << " [" << name << "=" << value << "]";
  return out;
}

void throw_exception_from_error(const S3Error& error) {
  const std::string_view name = error.code ? error.code->name : "(no error)";
  throw std::runtime_error(std::string(name) + ": " + error.message);
}

// The texts of lower layers name drives, nodes and paths. They are for the log; a client gets the text of the code,
// except where the request itself was at fault, or a drive is full.
S3Error to_s3(const Error& error) {
  switch (error.code) {
    case Errc::invalid: return S3Error(kInvalidArgument, error.message);
    case Errc::too_large: return S3Error(kEntityTooLarge);
    case Errc::denied: return S3Error(kAccessDenied);
    case Errc::conflict: return S3Error(kConditionalRequestConflict);
    case Errc::exhausted: return is_drive_full(error) ? S3Error(kSlowDown, error.message) : S3Error(kSlowDown);
    case Errc::unavailable:
    case Errc::not_leader:
    case Errc::cancelled: return S3Error(kServiceUnavailable);
    case Errc::deadline: return S3Error(kRequestTimeout);
    case Errc::end_of_stream: return S3Error(kIncompleteBody);
    case Errc::corrupt:
      return S3Error(kInternalError, "Stored data that this request needs is damaged or lost. Ask the operator to restore it.");
    case Errc::not_found:
    case Errc::already_exists:
    case Errc::would_block:
    case Errc::unknown_outcome:
    case Errc::moved:
    case Errc::internal: return S3Error(kInternalError);
  }
  return S3Error(kInternalError);
}

S3Error invalid_argument(std::string message, std::string_view name, std::string_view value) {
  return S3Error(kInvalidArgument, std::move(message))
      .with("ArgumentName", std::string(name))
      .with("ArgumentValue", is_valid_utf8(value) ? std::string(value) : std::string());
}

S3Error not_implemented(std::string_view what, std::string_view why) {
  return S3Error(kNotImplemented, std::string(what).append(" is not supported. ").append(why))
      .with("Header", std::string(what))
      .with("additionalMessage", std::string(why));
}

}  // namespace gabion::gateway::s3
