#include "gateway/s3/web/form_parser.h"

#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kFile = "file";
constexpr ErrorCode kMalformedForm{"MalformedPOSTRequest", 400,
                                   "The body of your POST request is not well-formed multipart/form-data."};
constexpr ErrorCode kFieldsTooLarge{"MaxPostPreDataLengthExceededError", 400,
                                    "Your POST request fields preceding the upload file were too large."};

}  // namespace

S3Result<> FormParser::count(std::size_t bytes) {
  used_ += bytes;
  if (used_ > kFormFieldsBytesMax) return S3Error(kFieldsTooLarge);
  return {};
}

S3Result<> FormParser::read_head(ByteView& input) {
  using Head = http::FormReader::Head;
  const std::size_t before = input.size();
  const Head head = reader_.read_head(input);
  TRY_OK(count(before - input.size()));
  if (head == Head::incomplete) return {};
  if (head == Head::malformed) return S3Error(kMalformedForm);
  if (head == Head::end_of_form) {
    return S3Error(kInvalidArgument, "POST requires exactly one file upload per request.")
        .with("ArgumentName", std::string(kFile))
        .with("ArgumentValue", "0");
  }
  name_ = to_lower(reader_.part().name);
  file_name_ = reader_.part().file_name.value_or(std::string(kFileNameVariable));
  file_name_.erase(0, file_name_.find_last_of("/\\") + 1);
  state_ = name_ == kFile ? State::file : State::value;
  return {};
}

S3Result<bool> FormParser::read_fields(ByteView& input) {
  while (state_ != State::file) {
    if (input.empty()) return false;
    if (state_ == State::head) {
      TRY_OK(read_head(input));
      continue;
    }
    const ByteView piece = reader_.read_content(input);
    TRY_OK(count(piece.size()));
    value_.append(as_text(piece));
    if (!reader_.at_delimiter()) continue;
    if (!name_.empty()) fields_.headers.push_back({std::move(name_), std::move(value_)});
    name_.clear();
    value_.clear();
    state_ = State::head;
  }
  return true;
}

ByteView FormParser::read_file(ByteView& input) {
  while (!input.empty() && !reader_.at_delimiter()) {
    const ByteView piece = reader_.read_content(input);
    if (!piece.empty()) return piece;
  }
  return {};
}

}  // namespace gabion::gateway::s3
