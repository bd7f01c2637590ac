// FormParser takes a body of multipart/form-data apart while it comes in, as an HTML form sends an upload: first the fields,
// which are kept, then the file, which is only passed through. What follows the file is not looked at. Trusts nothing: all before
// the file is bounded. Without I/O; belongs to one task.
// Sources: https://www.rfc-editor.org/rfc/rfc7578, https://www.rfc-editor.org/rfc/rfc2046#section-5.1.1
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "gateway/aws/error.h"
#include "gateway/http/exchange.h"
#include "gateway/http/form_reader.h"

namespace gabion::gateway::s3 {

inline constexpr std::size_t kFormFieldsBytesMax = 20 * KiB;  // all that comes before the content of the file

inline constexpr std::string_view kFileNameVariable = "${filename}";

using http::form_boundary;

class FormParser {
 public:
  explicit FormParser(std::string_view boundary) : reader_(boundary) {}

  // Takes from `input` until the content of the file begins: true; or until the input is used up: false. MalformedPOSTRequest,
  // also when the form ends without a file; MaxPostPreDataLengthExceededError.
  S3Result<bool> read_fields(ByteView& input);
  // Names in lower case, in the order sent.
  const http::RequestHead& fields() const { return fields_; }
  // As the browser calls the file, without folders. Without a name it is kFileNameVariable, which then stays as written.
  const std::string& file_name() const { return file_name_; }

  // Then: the next bytes of the file, as a view of `input` or of the parser. Empty when the input is used up, or at the end.
  ByteView read_file(ByteView& input);
  bool ended() const { return reader_.at_delimiter(); }

 private:
  enum class State { value, head, file };
  S3Result<> read_head(ByteView& input);
  S3Result<> count(std::size_t bytes);

  http::FormReader reader_;
  State state_ = State::value;  // what comes before the first part is read like the value of a field that has no name
  std::size_t used_ = 0;        // of kFormFieldsBytesMax
  std::string name_, value_, file_name_;
  http::RequestHead fields_;
};

}  // namespace gabion::gateway::s3
