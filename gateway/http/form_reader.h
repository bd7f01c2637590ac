// FormReader splits a multipart/form-data body into parts as it arrives, in bounded memory. The caller alternates between
// read_content(), until at_delimiter(), and read_head(). The first content is the preamble. No I/O; belongs to one task.
// Sources: https://www.rfc-editor.org/rfc/rfc7578, https://www.rfc-editor.org/rfc/rfc2046#section-5.1.1
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"

namespace gabion::gateway::http {

// The boundary in a Content-Type of multipart/form-data; nullopt for any other type.
std::optional<std::string> form_boundary(std::string_view content_type);

class FormReader {
 public:
  static constexpr std::size_t kHeadBytesMax = 20 * KiB;
  enum class Head { incomplete, part, end_of_form, malformed };
  struct Part {
    std::string name;
    std::optional<std::string> file_name;
    std::string content_type, content_encoding;
  };

  explicit FormReader(std::string_view boundary) : delimiter_(std::string("\r\n--").append(boundary)) {}

  // Consumes from `input` and returns content, possibly none, as a view of `input` or of the reader.
  ByteView read_content(ByteView& input);
  bool at_delimiter() const { return at_delimiter_; }

  // Consumes what follows a delimiter. After `part`, part() describes the content that comes next.
  Head read_head(ByteView& input);
  const Part& part() const { return part_; }

 private:
  Head begin_part();

  const std::string delimiter_;
  // Bytes of a delimiter at the end of the previous input. The first delimiter may lack its leading line end.
  std::size_t matched_ = 2;
  bool at_delimiter_ = false;
  std::string head_;
  Part part_;
};

}  // namespace gabion::gateway::http
