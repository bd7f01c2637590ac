#include "gateway/objects/access_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "common/encoding.h"
#include "common/link_token_filter.h"
#include "common/text.h"
#include "gateway/objects/acl.h"
#include "gateway/objects/bucket_documents.h"
#include "gateway/objects/names.h"

namespace gabion::gateway::objects {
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
    if (byte < 0x20 || byte == 0x7f || c == '"' || c == space)
      out += fmt::format("%{:02X}", byte);
    else
      out.push_back(c);
  }
  return out;
}

void append_quoted(std::string& out, std::string_view text) {
  out.append("\"").append(text.empty() ? "-" : harmless(LinkTokenFilter()(text), '"')).append("\" ");
}

// "[06/Feb/2019:00:00:38 +0000]"
std::string log_date(WallMicros at) {
  const std::string date = http_date(at);  // "Wed, 06 Feb 2019 00:00:38 GMT"
  const std::string_view view = date;
  return fmt::format("[{}/{}/{}:{} +0000]", view.substr(5, 2), view.substr(8, 3), view.substr(12, 4), view.substr(17, 8));
}

std::string_view requester_of(const Call& call) {
  if (call.service) return call.service->name;
  const iam::Identity* const who = call.identity.get();
  if (!who) return {};
  return who->kind == iam::Identity::Kind::root ? who->tenant : who->arn;
}

void describe_sender(const Call& call, AccessLine& line) {
  const Transport transport = call.transport();
  line.address = address_of(transport.peer);
  line.requester = requester_of(call);
  line.request_id = transport.request_id;
  line.host_id = transport.host_id;
  if (transport.referer) line.referer = *transport.referer;
  if (transport.user_agent) line.user_agent = *transport.user_agent;
  line.host = transport.host;
  line.cipher = transport.tls_cipher;
  line.tls_version = transport.tls_version;
  line.acl_required = call.state.needed_acl;
}

void describe_bucket(const metadata::Bucket& bucket, AccessLine& line) {
  line.owner = bucket.owner();
  line.bucket = parse_bucket_name(bucket.name(), {}).bucket;
}

bool is_logged(const metadata::Bucket& bucket) { return document_revision(bucket, metadata::DOCUMENT_LOGGING) != 0; }

// In the crash buffer, before the bucket's name, its owner and the line.
struct AccessEntry {
  metadata::BucketId bucket = 0;
  WallMicros at = 0;
  std::uint32_t name_size = 0, owner_size = 0;
};

}  // namespace

void AccessLog::keep_in(std::unique_ptr<CrashBuffer> buffer) {
  crash_buffer_ = std::move(buffer);
  crash_buffer_->recover([this](std::uint64_t, std::string_view text) {
    AccessEntry entry;
    if (text.size() < sizeof entry) return;
    std::memcpy(&entry, text.data(), sizeof entry);
    text.remove_prefix(sizeof entry);
    if (text.size() < std::size_t{entry.name_size} + entry.owner_size) return;
    metadata::Bucket bucket;
    bucket.set_id(entry.bucket);
    bucket.set_name(std::string(text.substr(0, entry.name_size)));
    bucket.set_owner(std::string(text.substr(entry.name_size, entry.owner_size)));
    add(bucket, entry.at, text.substr(entry.name_size + entry.owner_size));
  });
}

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
  if (!crash_buffer_) return;
  const AccessEntry entry{bucket.id(), at, static_cast<std::uint32_t>(bucket.name().size()),
                          static_cast<std::uint32_t>(bucket.owner().size())};
  crash_buffer_->append({{reinterpret_cast<const char*>(&entry), sizeof entry}, bucket.name(), bucket.owner(), line});
}

std::vector<LoggedRequests> AccessLog::take() {
  std::vector<LoggedRequests> out;
  const std::lock_guard lock(mutex_);
  for (auto& [key, logged] : requests_) out.push_back(std::move(logged));
  requests_.clear();
  bytes_ = 0;
  bytes_of_.clear();
  if (crash_buffer_) crash_buffer_->seal(1);
  return out;
}

void AccessLog::release() {
  const std::lock_guard lock(mutex_);
  if (crash_buffer_) crash_buffer_->release();
}

std::string AccessLine::text() const {
  std::string out;
  out.reserve(512);
  append_field(out, owner);
  append_field(out, harmless(bucket, ' '));
  append_field(out, log_date(at));
  append_field(out, address);
  append_field(out, requester);
  append_field(out, request_id);
  append_field(out, operation);
  append_field(out, percent_encode(LinkTokenFilter()(key), Slash::keep));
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

void log_access(AccessLog& log, const Call& call, const Summary& summary, const Completion& completion,
                const RequestTimes& times) {
  const metadata::Bucket& bucket = call.bucket.record;
  // Logs that told of logs would never end.
  const bool is_own_doing = call.service && call.service->name == kLogService;
  const bool logs_source = call.state.copied_from && is_logged(call.state.copied_from->bucket);
  if (summary.operation.empty() || is_own_doing || (!is_logged(bucket) && !logs_source)) return;
  const AccessDetails details = call.access_details();
  const std::string& operation = details.operation;
  AccessLine line;
  describe_sender(call, line);
  line.at = times.began;
  line.operation = operation;
  line.request = details.request;
  line.signature = details.signature;
  line.authentication = details.authentication;
  line.status = completion.status;
  if (logs_source) {
    const CopiedFrom& from = *call.state.copied_from;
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
  for (const CallState::Item& item : call.state.items) {
    AccessLine one = line;
    one.operation = "BATCH.DELETE.OBJECT";
    one.key = logged_key(call, item.key);
    one.status = item.error.empty() ? 204 : 0;
    one.error = item.error;
    log.add(bucket, times.began, one.text());
  }
  line.key = logged_key(call, summary.key);
  line.version = summary.version;
  line.error = completion.error;
  line.bytes_sent = completion.bytes_out;
  line.object_size = call.state.object_size;
  line.total = times.total;
  line.turnaround = times.turnaround;
  log.add(bucket, times.began, line.text());
}

}  // namespace gabion::gateway::objects
