// FormUpload is an upload from an HTML form in the shape of a PutObject, so that the same code stores both. It stands between the
// connection and the operation: the fields, which are read first, become headers and the key; the body is the file, as it comes;
// and a success is answered as the form asks for. For one request, on its task; `inner` must outlive it.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/RESTObjectPOST.html
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/aws/authenticate.h"
#include "gateway/http/relayed_exchange.h"
#include "gateway/s3/web/form_parser.h"
#include "gateway/s3/web/form_policy.h"

namespace gabion::gateway::s3 {

class FormUpload final : public http::RelayedExchange {
 public:
  // Whether a request is one: a POST of multipart/form-data that names no sub-resource.
  static bool is_one(const http::RequestHead& head);

  explicit FormUpload(http::Exchange& inner);

  // Reads up to the file.
  task<S3Result<>> read_fields();
  const http::RequestHead& sent_fields() const { return parser_.fields(); }
  // After it head() is that of the upload, with the key in its target. `domains` as in Options.
  S3Result<> take_fields(const std::vector<std::string>& domains);
  // Who sent the form, and whether the policy that he signed allows it. Nobody, when there is no policy.
  S3Result<Authentication> authenticate(const CredentialSource& credentials, const AuthConfig& config, WallMicros now);
  // The URL of the object, for the response to a success.
  void set_location(std::string url) { location_ = std::move(url); }
  // Why the file was refused while it was read; what reads it learns only that it ended.
  const std::optional<S3Error>& failure() const { return failure_; }

  const http::RequestHead& head() const override { return head_; }
  task<Result<ByteView>> read_body() override;
  void set_header(std::string_view name, std::string_view value) override;
  task<Result<void>> respond(int status, std::string body) override;

 private:
  S3Result<> add_headers();
  Error refuse(S3Error error);
  task<Result<void>> respond_stored();

  FormParser parser_;
  http::RequestHead head_;
  http::RequestHead fields_;  // with ${filename} put in
  std::string bucket_, key_, etag_, location_;
  ByteView input_;  // of the last read, not yet taken
  LengthRange length_;
  std::uint64_t size_ = 0;
  std::optional<S3Error> failure_;
};

}  // namespace gabion::gateway::s3
