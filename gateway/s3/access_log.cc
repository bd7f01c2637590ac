#include "gateway/s3/access_log.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/s3/acl.h"
#include "gateway/s3/bucket_documents.h"
#include "gateway/s3/names.h"
#include "gateway/s3/routes.h"

namespace gabion::gateway::s3 {
namespace {

void append_field(std::string& out, std::string_view text) { out.append(text.empty() ? "-" : text).push_back(' '); }

void append_count(std::string& out, std::optional<std::uint64_t> number) {
  append_field(out, number ? std::to_string(*number) : std::string());
}

void append_millis(std::string& out, std::optional<Duration> time) {
  using std::chrono::milliseconds;
  append_field(out, time ? std::to_string(std::chrono::duration_cast<milliseconds>(*time).count()) : std::string());
}

// Text from outside must not end its field or its line. `space` is what ends the field.
std::string harmless(std::string_view text, char space) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte == 0x7f || c == '"' || c == space) out += fmt::format("%{:02X}", byte);
    else out.push_back(c);
  }
  return out;
}

void append_quoted(std::string& out, std::string_view text) {
  out.append("\"").append(text.empty() ? "-" : harmless(text, '"')).append("\" ");
}

// "[06/Feb/2019:00:00:38 +0000]"
std::string log_date(WallMicros at) {
  const std::string date = http_date(at);  // "Wed, 06 Feb 2019 00:00:38 GMT"
  const std::string_view view = date;
  return fmt::format("[{}/{}/{}:{} +0000]", view.substr(5, 2), view.substr(8, 3), view.substr(12, 4), view.substr(17, 8));
}

// Who can read the log could use a presigned URL as long as it is valid, and a client's key in it for ever.
std::string without_secrets(std::string_view target) {
  const std::size_t question = target.find('?');
  if (question == std::string_view::npos) return std::string(target);
  std::string out(target.substr(0, question));
  char separator = '?';
  for (const std::string_view parameter : split(target.substr(question + 1), '&')) {
    const std::string_view sent = parameter.substr(0, parameter.find('='));
    const std::string name = to_lower(percent_decode(sent, Plus::space).value_or(""));
    const bool secret =
        name == "x-amz-signature" || name == "x-amz-security-token" || name == "signature" || name.ends_with("-customer-key");
    out.push_back(std::exchange(separator, '&'));
    out.append(secret ? parameter.substr(0, sent.size() + 1) : parameter);
  }
  return out;
}

// --- What AWS calls operations: REST.GET.OBJECT ---

struct Resource {
  std::string_view query, name;
};
// Where it is not the parameter in capitals.
constexpr Resource kResources[] = {
    {"policy", "BUCKETPOLICY"},  {"logging", "LOGGING_STATUS"},      {"versions", "BUCKETVERSIONS"},
    {"list-type", "BUCKET"},     {"delete", "MULTI_OBJECT_DELETE"},  {"uploadId", "UPLOAD"},
    {"attributes", "OBJECT_ATTRIBUTES"}, {"retention", "OBJECT_LOCK_RETENTION"}, {"legal-hold", "OBJECT_LOCK_LEGALHOLD"},
    {"object-lock", "OBJECT_LOCK_CONFIGURATION"},
};

std::string resource_name(const Route& route) {
  if (route.run == &upload_part || route.run == &upload_part_copy) return "PART";
  if (route.query.empty()) return route.level == Level::bucket && route.run != &post_object ? "BUCKET" : "OBJECT";
  const auto known = std::find_if(std::begin(kResources), std::end(kResources),
                                  [&](const Resource& resource) { return resource.query == route.query; });
  if (known != std::end(kResources)) return std::string(known->name);
  std::string out = route.level == Level::object && route.query == "tagging" ? "OBJECT_" : "";
  for (const char c : route.query) {
    const bool is_capital = c >= 'A' && c <= 'Z';
    if (is_capital) out.push_back('_');
    out.push_back(c == '-' ? '_' : is_capital ? c : static_cast<char>(c - 'a' + 'A'));
  }
  return out;
}

bool copies(const Route& route) { return route.run == &copy_object || route.run == &upload_part_copy; }

std::string operation_of(const Request& request) {
  const Route& route = *request.route;
  return fmt::format("{}.{}.{}", request.website ? "WEBSITE" : "REST", copies(route) ? "COPY" : route.method,
                     resource_name(route));
}

// --- Who ---

std::string_view requester_of(const Request& request) {
  if (request.service) return request.service->name;
  const iam::Identity* const who = request.authentication.identity.get();
  if (!who) return {};
  return who->kind == iam::Identity::Kind::root ? who->tenant : who->arn;
}

void describe_sender(const Request& request, AccessLine& line) {
  line.address = address_of(request.head.peer);
  line.requester = requester_of(request);
  line.request_id = request.exchange.request_id();
  line.host_id = request.exchange.host_id();
  line.referer = request.head.get("referer");
  line.user_agent = request.head.get("user-agent");
  line.host = request.head.get("host");
  line.cipher = request.head.tls_cipher;
  line.tls_version = request.head.tls_version;
  line.acl_required = request.needed_acl;
  const Authentication& authentication = request.authentication;
  if (!authentication.identity) return;
  line.signature = authentication.scope.empty() ? "SigV2" : "SigV4";
  // The signature of a form is in neither place.
  if (request.route->run != &post_object) line.authentication = authentication.presigned ? "QueryString" : "AuthHeader";
}

void describe_bucket(const metadata::Bucket& bucket, AccessLine& line) {
  line.owner = bucket.owner();
  line.bucket = parse_bucket_name(bucket.name(), {}).bucket;
}

bool is_logged(const metadata::Bucket& bucket) { return document_revision(bucket, metadata::DOCUMENT_LOGGING) != 0; }

}  // namespace

void AccessLog::add(const metadata::Bucket& bucket, WallMicros at, std::string_view line) {
  const WallMicros period = beginning_of_period(at, period_);
  const std::lock_guard lock(mutex_);
  std::size_t& of_owner = bytes_of_[bucket.owner()];
  if (bytes_ + of_owner + line.size() > kBytesMax) {
    lost_.add();
    return;
  }
  constexpr std::size_t kMuch = kBytesMax / 4;
  if (bytes_ < kMuch && bytes_ + line.size() >= kMuch) tell_much_();
  bytes_ += line.size();
  of_owner += line.size();
  LoggedRequests& logged = requests_[{bucket.id(), period}];
  if (logged.bucket == 0) {
    logged.bucket = bucket.id();
    logged.name = bucket.name();
    logged.owner = bucket.owner();
    logged.period = period;
  }
  logged.lines.append(line);
}

std::vector<LoggedRequests> AccessLog::take() {
  std::vector<LoggedRequests> out;
  const std::lock_guard lock(mutex_);
  for (auto& [key, logged] : requests_) out.push_back(std::move(logged));
  requests_.clear();
  bytes_ = 0;
  bytes_of_.clear();
  return out;
}

std::string AccessLine::text() const {
  std::string out;
  out.reserve(512);
  append_field(out, owner);
  append_field(out, bucket);
  append_field(out, log_date(at));
  append_field(out, address);
  append_field(out, requester);
  append_field(out, request_id);
  append_field(out, operation);
  append_field(out, percent_encode(key, Slash::keep));
  append_quoted(out, request);
  append_field(out, status == 0 ? std::string() : std::to_string(status));
  append_field(out, error);
  append_count(out, bytes_sent == 0 ? std::nullopt : std::optional(bytes_sent));
  append_count(out, object_size);
  append_millis(out, total);
  append_millis(out, turnaround);
  append_quoted(out, referer);
  append_quoted(out, user_agent);
  append_field(out, harmless(version, ' '));
  append_field(out, host_id);
  append_field(out, signature);
  append_field(out, cipher);
  append_field(out, authentication);
  append_field(out, harmless(host, ' '));
  append_field(out, tls_version.empty() ? std::string() : "TLSv" + std::string(tls_version));
  append_field(out, {});  // the ARN of an access point
  append_field(out, acl_required ? "Yes" : "");
  out.append("-\n");  // the region that the request came from
  return out;
}

void log_access(AccessLog& log, const Request& request, const S3Result<>& result, const RequestTimes& times) {
  const metadata::Bucket& bucket = request.bucket.record;
  // Logs that told of logs would never end.
  const bool is_own_doing = request.service && request.service->name == kLogService;
  const bool logs_source = request.copied_from && is_logged(request.copied_from->bucket);
  if (request.route == nullptr || is_own_doing || (!is_logged(bucket) && !logs_source)) return;
  const std::string operation = operation_of(request);
  AccessLine line;
  describe_sender(request, line);
  line.at = times.began;
  line.operation = operation;
  line.request = fmt::format("{} {} HTTP/1.1", request.head.method, without_secrets(request.head.target));
  line.status = request.exchange.status();
  if (logs_source) {
    const CopiedFrom& from = *request.copied_from;
    const std::string read = operation + "_GET";
    AccessLine source = line;
    describe_bucket(from.bucket, source);
    source.operation = read;
    source.key = from.key;
    source.version = from.version;
    source.object_size = from.size;
    log.add(from.bucket, times.began, source.text());
  }
  if (!is_logged(bucket)) return;
  describe_bucket(bucket, line);
  for (const Request::Item& item : request.items) {
    AccessLine one = line;
    one.operation = "BATCH.DELETE.OBJECT";
    one.key = item.key;
    one.status = item.error.empty() ? 204 : 0;
    one.error = item.error;
    log.add(bucket, times.began, one.text());
  }
  line.key = request.target.key;
  line.version = request.parameter("versionId");
  if (!result) line.error = result.error().code->name;
  line.bytes_sent = request.exchange.bytes_out();
  line.object_size = request.object_size;
  line.total = times.total;
  line.turnaround = times.turnaround;
  log.add(bucket, times.began, line.text());
}

}  // namespace gabion::gateway::s3
