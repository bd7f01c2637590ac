#include "gateway/s3/web/form_upload.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/xml.h"
#include "gateway/http/parsed_body.h"
#include "gateway/s3/request.h"
#include "gateway/s3/tags.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kExpandedFieldsMax = 2 * kFormFieldsBytesMax;
constexpr std::size_t kFieldCopies = 4;  // as parsed, expanded, as headers, and as checked against the policy
constexpr ErrorCode kMalformedUploadForm{"MalformedPOSTRequest", 400,
                                   "The body of your POST request is not well-formed multipart/form-data."};

// Of the request itself only its conditions, and what says where it comes from and goes to: all else about the object is in the
// form, which a policy covers.
constexpr std::string_view kKeptHeaders[] = {"host", "user-agent", "referer", "origin", "access-control-request-method"};
// Fields that a PutObject has as headers, besides all that begin with x-amz- or x-minio-.
constexpr std::string_view kHeaderFields[] = {"content-type",        "content-encoding", "content-language",
                                              "content-disposition", "cache-control",    "expires", "content-md5"};

template <class Names>
bool contains(const Names& names, std::string_view name) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

bool is_write_condition(std::string_view name) {
  return name == "if-match" || name == "if-none-match" || name == "if-unmodified-since" || name.starts_with("x-gabion-if-");
}

void put_in_file_name(std::string& value, std::string_view file_name) {
  for (auto at = value.find(kFileNameVariable); at != std::string::npos;
       at = value.find(kFileNameVariable, at + file_name.size())) {
    value.replace(at, kFileNameVariable.size(), file_name);
  }
}

// An upper bound of the size of the fields after put_in_file_name().
std::size_t expanded_size(const http::RequestHead& fields, std::string_view file_name) {
  std::size_t bytes = 0;
  for (const http::Header& field : fields.headers) {
    bytes += field.name.size() + field.value.size();
    for (auto at = field.value.find(kFileNameVariable); at != std::string::npos;
         at = field.value.find(kFileNameVariable, at + 1)) {
      bytes += file_name.size();
    }
  }
  return bytes;
}

S3Error bad_field(std::string_view name, std::string message) {
  return S3Error(kInvalidArgument, std::move(message)).with("ArgumentName", std::string(name)).with("ArgumentValue", "");
}

bool is_web_address(std::string_view text) { return text.starts_with("http://") || text.starts_with("https://"); }

}  // namespace

bool FormUpload::is_one(const http::RequestHead& head) {
  return head.method == "POST" && head.query().empty() && form_boundary(head.get("content-type")).has_value();
}

FormUpload::FormUpload(http::Exchange& inner)
    : RelayedExchange(inner), parser_(form_boundary(inner.head().get("content-type")).value_or("")), head_(inner.head()) {}

task<S3Result<>> FormUpload::read_fields() {
  while (true) {
    CO_TRY(const bool complete, parser_.read_fields(input_));
    if (complete) break;
    auto piece = co_await inner_.read_body();
    if (!piece) co_return to_s3(piece.error());
    if (piece->empty()) co_return S3Error(kMalformedUploadForm);
    input_ = *piece;
  }
  const std::size_t bytes = expanded_size(parser_.fields(), parser_.file_name());
  if (bytes > kExpandedFieldsMax) {
    co_return bad_field("file", "The form's fields are too long after ${filename} is replaced by the name of the file.");
  }
  if (bytes > http::kUncountedBodyBytes) {
    const auto reserved = co_await inner_.reserve_memory(http::BodyMemoryUse::text, kFieldCopies * bytes);
    if (!reserved) co_return to_s3(reserved.error());
  }
  co_return S3Result<>();
}

S3Result<> FormUpload::take_fields(const std::vector<std::string>& domains) {
  for (const http::Header& sent : parser_.fields().headers) {
    // Of two, one could be what the policy allows and the other what is stored.
    if (fields_.find(sent.name) && !sent.name.starts_with("x-ignore-")) {
      return bad_field(sent.name, "POST form has a field more than once: " + sent.name);
    }
    http::Header& field = fields_.headers.emplace_back(sent);
    put_in_file_name(field.value, parser_.file_name());
  }
  if (fields_.find("x-minio-fanout-list")) return not_implemented("x-minio-fanout-list", "Upload once, then copy the object.");
  const std::string* key = fields_.find("key");
  if (!key) {
    return bad_field("key", "Bucket POST must contain a field named 'key'.  If it is specified, please check the order of the "
                            "fields.");
  }
  if (key->empty()) return bad_field("key", "User key must have a length greater than 0.");
  key_ = *key;

  TRY(const RequestTarget uri, RequestTarget::parse(head_.target));
  TRY(const Target target, find_target(uri.path, head_.get("host"), domains));
  if (target.bucket.empty() || !target.key.empty()) return S3Error(kMethodNotAllowed).with("Method", "POST");
  bucket_ = target.bucket;
  head_.target = target.virtual_host ? "/" : "/" + percent_encode(bucket_, Slash::encode) + "/";
  percent_append(head_.target, key_, Slash::keep);
  return add_headers();
}

S3Result<> FormUpload::add_headers() {
  // A header must not widen a condition that the policy covers.
  for (const http::Header& header : head_.headers) {
    const std::string* field = is_write_condition(header.name) ? fields_.find(header.name) : nullptr;
    if (field && *field != header.value) {
      return S3Error(kInvalidRequest, "The form's field and the header of the same name differ: " + header.name);
    }
  }
  std::erase_if(head_.headers, [&](const http::Header& header) {
    return is_write_condition(header.name) ? fields_.find(header.name) != nullptr : !contains(kKeptHeaders, header.name);
  });
  for (const http::Header& field : fields_.headers) {
    const bool is_prefixed = field.name.starts_with("x-amz-") || field.name.starts_with("x-minio-");
    if (is_prefixed || is_write_condition(field.name) || contains(kHeaderFields, field.name)) head_.headers.push_back(field);
  }
  if (const std::string* acl = fields_.find("acl")) head_.headers.push_back({"x-amz-acl", *acl});
  if (const std::string* tagging = fields_.find("tagging")) {
    TRY(const TagSet tags, parse_tagging(*tagging, kObjectTagsMax));
    head_.headers.push_back({"x-amz-tagging", tag_header(tags)});
  }
  // How long the file is, only its end tells.
  head_.content_length.reset();
  head_.chunked = true;
  return {};
}

S3Result<Authentication> FormUpload::authenticate(const CredentialSource& credentials, const AuthConfig& config, WallMicros now) {
  TRY(auto out, authenticate_form(fields_, credentials, config, now));
  if (const std::string* named = fields_.find("bucket"); named && *named != bucket_) {
    return S3Error(kAccessDenied, "The form's field 'bucket' names a different bucket than the request.");
  }
  if (out.anonymous) return out;
  http::RequestHead covered = fields_;
  if (!covered.find("bucket")) covered.headers.push_back({"bucket", bucket_});
  TRY(length_, check_form_policy(fields_.get("policy"), covered, now));
  return out;
}

Error FormUpload::refuse(S3Error error) {
  failure_ = std::move(error);
  return Error(Errc::invalid, failure_->message);
}

task<Result<ByteView>> FormUpload::read_body() {
  while (!parser_.ended()) {
    if (input_.empty()) {
      CO_TRY(input_, co_await inner_.read_body());
      if (input_.empty()) co_return refuse(S3Error(kMalformedUploadForm));
    }
    const ByteView piece = parser_.read_file(input_);
    size_ += piece.size();
    if (size_ > length_.most) {
      co_return refuse(S3Error(kEntityTooLarge)
                           .with("ProposedSize", std::to_string(size_))
                           .with("MaxSizeAllowed", std::to_string(length_.most)));
    }
    if (!piece.empty()) co_return piece;
  }
  if (size_ < length_.least) {
    co_return refuse(S3Error(kEntityTooSmall)
                         .with("ProposedSize", std::to_string(size_))
                         .with("MinSizeAllowed", std::to_string(length_.least)));
  }
  co_return ByteView{};
}

void FormUpload::set_header(std::string_view name, std::string_view value) {
  if (name == "ETag") etag_ = value;
  inner_.set_header(name, value);
}

task<Result<void>> FormUpload::respond(int status, std::string body) {
  if (status == 200) return respond_stored();
  return inner_.respond(status, std::move(body));
}

task<Result<void>> FormUpload::respond_stored() {
  std::string next(fields_.get(fields_.find("success_action_redirect") ? "success_action_redirect" : "redirect"));
  if (is_web_address(next)) {
    const std::string fragment = next.substr(std::min(next.find('#'), next.size()));
    next.resize(next.size() - fragment.size());
    next.append(next.find('?') == std::string::npos ? "?" : "&").append("bucket=");
    percent_append(next, bucket_, Slash::encode);
    percent_append(next.append("&key="), key_, Slash::encode);
    percent_append(next.append("&etag="), etag_, Slash::encode);
    inner_.set_header("Location", http::sanitize_header_value(next + fragment));
    co_return co_await inner_.respond(303, {});
  }
  inner_.set_header("Location", http::sanitize_header_value(location_));
  const std::string_view wanted = fields_.get("success_action_status");
  if (wanted != "201") co_return co_await inner_.respond(wanted == "200" ? 200 : 204, {});
  XmlWriter xml("PostResponse", XmlWriter::Namespace::none);
  xml.text("Location", location_);
  xml.text("Bucket", bucket_);
  xml.text("Key", key_);
  xml.text("ETag", etag_);
  inner_.set_header("Content-Type", "application/xml");
  co_return co_await inner_.respond(201, std::move(xml).finish());
}

}  // namespace gabion::gateway::s3
