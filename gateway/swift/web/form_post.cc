#include "gateway/swift/web/form_post.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/markup.h"
#include "common/text.h"
#include "gateway/http/form_reader.h"
#include "gateway/swift/web/subrequest.h"
#include "gateway/swift/web/temp_url.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::size_t kFormValueMax = 4 * KiB;
constexpr std::size_t kBetweenFilesMax = 64 * KiB;
constexpr std::string_view kFormFields[] = {"redirect",    "max_file_size",  "max_file_count", "expires",         "signature",
                                            "x_delete_at", "x_delete_after", "content-type",   "content-encoding"};

class FormUpload {
 public:
  FormUpload(const Request& request, std::string_view boundary) : request_(request), reader_(boundary) {}
  task<void> run();

 private:
  struct Limits {
    std::uint64_t file_size = 0, file_count = 0;
  };
  task<Result<void>> read_form();
  task<Result<void>> fill();
  task<Result<ByteView>> read_content();
  task<Result<bool>> read_part_head();
  task<Result<void>> read_field(std::string name);
  Result<void> count_form_bytes(std::size_t bytes);
  Result<std::uint64_t> number(std::string_view name) const;
  task<Result<Limits>> verify();
  task<Result<void>> upload(Limits limits);
  task<Result<ByteView>> read_file(std::uint64_t size_max);
  http::RequestHead upload_head() const;

  const Request& request_;
  http::FormReader reader_;
  ByteView input_;
  StoredSettings::Values fields_;
  std::size_t form_bytes_ = 0;  // since the last file
  std::uint64_t files_ = 0, file_bytes_ = 0;
  std::optional<Error> file_error_;
  std::optional<Grant> grant_;
  std::string redirect_;  // only once it is known to be signed
  Reply last_;            // to the last upload
};

task<Result<void>> FormUpload::fill() {
  if (!input_.empty()) co_return Result<void>();
  CO_TRY(input_, co_await request_.exchange.read_body());
  if (input_.empty()) co_return Error(Errc::invalid, "the form ends before its final boundary");
  co_return Result<void>();
}

// Empty at the end of the part.
task<Result<ByteView>> FormUpload::read_content() {
  while (!reader_.at_delimiter()) {
    CO_CHECK(co_await fill());
    if (const ByteView piece = reader_.read_content(input_); !piece.empty()) co_return piece;
  }
  co_return ByteView();
}

Result<void> FormUpload::count_form_bytes(std::size_t bytes) {
  form_bytes_ += bytes;
  if (form_bytes_ > kBetweenFilesMax) return Error(Errc::invalid, "the fields before a file exceed 64 KiB");
  return {};
}

// False at the end of the form.
task<Result<bool>> FormUpload::read_part_head() {
  using Head = http::FormReader::Head;
  for (;;) {
    CO_CHECK(co_await fill());
    const std::size_t before = input_.size();
    const Head head = reader_.read_head(input_);
    CO_CHECK(count_form_bytes(before - input_.size()));
    if (head == Head::malformed) co_return Error(Errc::invalid, "a part has no name, or its headers are too long");
    if (head != Head::incomplete) co_return head == Head::part;
  }
}

task<Result<void>> FormUpload::read_field(std::string name) {
  std::string value;
  for (;;) {
    CO_TRY(const ByteView piece, co_await read_content());
    if (piece.empty()) break;
    CO_CHECK(count_form_bytes(piece.size()));
    value += as_text(piece);
  }
  if (name.starts_with("x-amz-server-side-encryption") || name.starts_with("x-amz-object-lock-")) {
    co_return Error(Errc::invalid, "S3's fields for encryption and object lock work only in a form of S3");
  }
  if (std::ranges::count(kFormFields, name) == 0) co_return Result<void>();
  if (value.size() > kFormValueMax) co_return Error(Errc::invalid, name + " is longer than 4096 bytes");
  value.erase(value.find_last_not_of("\r\n") + 1);
  fields_[name] = std::move(value);
  co_return Result<void>();
}

Result<std::uint64_t> FormUpload::number(std::string_view name) const {
  const std::string_view text = setting(fields_, name);
  const auto value = text.empty() ? std::optional<std::uint64_t>(0) : parse_u64(text);
  if (!value) return Error(Errc::invalid, fmt::format("{} not an integer", name));
  return *value;
}

// For each file, as fields may change between files.
task<Result<FormUpload::Limits>> FormUpload::verify() {
  Limits limits;
  CO_TRY(limits.file_size, number("max_file_size"));
  CO_TRY(limits.file_count, number("max_file_count"));
  CO_TRY(const std::uint64_t expires, number("expires"));
  if (request_.services.site.clock.wall() / 1'000'000 >= expires) co_return Error(Errc::denied, "Form Expired");
  const Error wrong(Errc::denied, "Invalid Signature");
  const auto signature = Signature::parse(setting(fields_, "signature"));
  const std::string_view redirect = setting(fields_, "redirect");
  // With a line break in the redirect, part of a signed path could be moved into it, which would widen the prefix.
  if (!signature || request_.path.container.empty() || redirect.find('\n') != std::string_view::npos) co_return wrong;
  const auto or_zero = [&](std::string_view name) { return setting(fields_, name).empty() ? "0" : setting(fields_, name); };
  std::vector<std::string> messages(1, fmt::format("{}\n{}\n{}\n{}\n{}", request_.path.decoded, redirect,
                                                   or_zero("max_file_size"), or_zero("max_file_count"), or_zero("expires")));
  auto grant = co_await verify_signature(request_, *signature, std::move(messages));
  if (!grant) co_return grant.error().code == Errc::denied ? wrong : grant.error();
  grant_ = *std::move(grant);
  redirect_ = redirect;
  co_return limits;
}

http::RequestHead FormUpload::upload_head() const {
  const http::FormReader::Part& part = reader_.part();
  const Path& path = request_.path;
  http::RequestHead head = derive_head(request_.head(), "PUT", path.encode(path.container, path.object + *part.file_name));
  head.chunked = true;
  head.headers.push_back({"transfer-encoding", "chunked"});
  const auto add = [&](std::string name, std::string_view field_name, std::string_view fallback) {
    const std::string_view value = fields_.contains(field_name) ? setting(fields_, field_name) : fallback;
    if (!value.empty()) head.headers.push_back({std::move(name), http::sanitize_header_value(trim(value))});
  };
  add("content-type", "content-type", part.content_type);
  add("content-encoding", "content-encoding", part.content_encoding);
  add("x-delete-at", "x_delete_at", "");
  add("x-delete-after", "x_delete_after", "");
  return head;
}

task<Result<ByteView>> FormUpload::read_file(std::uint64_t size_max) {
  auto piece = co_await read_content();
  if (piece) file_bytes_ += piece->size();
  if (file_bytes_ > size_max) piece = Error(Errc::invalid, "max_file_size exceeded");
  if (!piece) file_error_ = piece.error();
  co_return piece;
}

task<Result<void>> FormUpload::upload(Limits limits) {
  if (++files_ > limits.file_count) co_return Error(Errc::invalid, "max file count exceeded");
  if (std::ranges::count(split(*reader_.part().file_name, '/'), "..") != 0) {
    co_return Error(Errc::invalid, "a file name must not contain '..' segments");
  }
  form_bytes_ = file_bytes_ = 0;
  Subrequest put(request_.exchange, upload_head(), nullptr, [this, limits] { return read_file(limits.file_size); });
  co_await request_.services.api.handle_granted(put, *grant_);
  if (file_error_) co_return *file_error_;
  last_ = std::move(put.reply());
  co_return Result<void>();
}

task<Result<void>> FormUpload::read_form() {
  CO_CHECK(co_await read_field(""));  // the preamble
  for (;;) {
    CO_TRY(const bool has_part, co_await read_part_head());
    if (!has_part) break;
    if (reader_.part().file_name.value_or("").empty()) {
      CO_CHECK(co_await read_field(to_lower(reader_.part().name)));
      continue;
    }
    CO_TRY(const Limits limits, co_await verify());
    CO_CHECK(co_await upload(limits));
    if (!last_.ok()) co_return Result<void>();
  }
  if (files_ != 0) co_return Result<void>();
  if (fields_.contains("signature")) (void)co_await verify();  // a signed redirect receives the error
  co_return Error(Errc::invalid, "no files to process");
}

task<void> FormUpload::run() {
  const auto read = co_await read_form();
  const int status = read ? last_.status : status_of(read.error().code);
  const std::string message = read ? "" : read.error().message;
  Responder responder = request_.responder("FormPost");
  if (grant_) responder.set_caller(grant_->identity, "");
  responder.detail = message;
  const bool redirects = !redirect_.empty() && status != 401;
  responder.record(redirects ? 303 : status);  // first, so that a kill cannot lose it
  if (!redirects) {
    std::string body = !read ? "FormPost: " + message : last_.ok() ? status_line(status) : last_.body;
    co_await responder.respond(status, kPlainText, std::move(body));
    co_return;
  }
  const std::string location =
      fmt::format("{}{}status={}&message={}", redirect_, redirect_.find('?') == std::string::npos ? '?' : '&', status,
                  percent_encode(message, Slash::keep));
  request_.exchange.set_header("Location", http::sanitize_header_value(location));
  request_.exchange.set_header("Content-Security-Policy", "default-src 'none'");
  co_await responder.respond(303, kHtmlText,
                             fmt::format("<!DOCTYPE html>\n<a href=\"{}\">Continue</a>\n", escape_markup(location)));
}

}  // namespace

task<void> serve_form_post(const Request& request, std::string boundary) {
  FormUpload upload(request, boundary);
  co_await upload.run();
}

}  // namespace gabion::gateway::swift::front
