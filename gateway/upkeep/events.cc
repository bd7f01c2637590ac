#include "gateway/upkeep/events.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::upkeep {
namespace {

constexpr std::string_view kEventPrefix = "s3:";

// A delete marker is put, too, and has no ETag.
bool is_marker(const metadata::JournalEntry& entry) {
  return entry.kind() == metadata::JOURNAL_PUT && entry.etag().empty();
}

std::string_view name_of_removal(const metadata::JournalEntry& entry) {
  const bool expired = entry.origin().cause() == metadata::CAUSE_EXPIRATION;
  if (is_marker(entry)) return expired ? "LifecycleExpiration:DeleteMarkerCreated" : "ObjectRemoved:DeleteMarkerCreated";
  return expired ? "LifecycleExpiration:Delete" : "ObjectRemoved:Delete";
}

// Empty: there is no event of this.
std::string_view name_of(const metadata::JournalEntry& entry) {
  if (entry.internal()) return "";
  if (entry.kind() == metadata::JOURNAL_DELETE || is_marker(entry)) return name_of_removal(entry);
  switch (entry.origin().cause()) {
    case metadata::CAUSE_POST: return "ObjectCreated:Post";
    case metadata::CAUSE_COPY: return "ObjectCreated:Copy";
    case metadata::CAUSE_COMPLETE: return "ObjectCreated:CompleteMultipartUpload";
    case metadata::CAUSE_PUT_TAGS: return "ObjectTagging:Put";
    case metadata::CAUSE_DELETE_TAGS: return "ObjectTagging:Delete";
    case metadata::CAUSE_PUT_ACL: return "ObjectAcl:Put";
    case metadata::CAUSE_TRANSITION: return "LifecycleTransition";
    default: break;
  }
  return entry.kind() == metadata::JOURNAL_PUT ? "ObjectCreated:Put" : "";
}

std::string_view name_for(const Notification& notification, const metadata::JournalEntry& entry) {
  constexpr std::pair<std::string_view, std::string_view> kMinioNames[] = {
      {"LifecycleExpiration:Delete", "ObjectRemoved:Delete"},
      {"LifecycleExpiration:DeleteMarkerCreated", "ObjectRemoved:DeleteMarkerCreated"},
      {"LifecycleTransition", "ObjectTransition:Complete"},
      {"ObjectTagging:Put", "ObjectCreated:PutTagging"},
      {"ObjectTagging:Delete", "ObjectCreated:DeleteTagging"}};
  const std::string_view name = name_of(entry);
  for (const auto& [of_aws, of_minio] : kMinioNames) {
    if (notification.has_minio_region() && name == of_aws) return of_minio;
  }
  return name;
}

// Of the form of messages: events that came later to AWS have it higher.
std::string_view version_of(std::string_view name) {
  return name.starts_with("ObjectCreated:") || name.starts_with("ObjectRemoved:") ? "2.1" : "2.3";
}

// "s3:ObjectCreated:*" or a name.
bool matches(std::string_view wanted, std::string_view name) {
  if (name.empty()) return false;
  wanted.remove_prefix(kEventPrefix.size());
  if (!wanted.ends_with('*')) return wanted == name;
  return name.starts_with(wanted.substr(0, wanted.size() - 1));
}

bool wants_event(const Notification& notification, std::string_view name) {
  const auto& wanted = notification.events();
  return std::any_of(wanted.begin(), wanted.end(), [&](std::string_view event) { return matches(event, name); });
}

boost::json::object object_json(const EventSource& source, const metadata::JournalEntry& entry) {
  boost::json::object object;
  object["key"] = encoded_key(entry.key(), Slash::keep);
  if (entry.kind() != metadata::JOURNAL_DELETE && !entry.etag().empty()) {
    object["size"] = entry.size();
    object["eTag"] = hex_encode(as_bytes(entry.etag())) + (entry.etag_parts() == 0 ? "" : fmt::format("-{}", entry.etag_parts()));
  }
  if (name_of(entry).ends_with("DeleteMarkerCreated")) object["eTag"] = "d41d8cd98f00b204e9800998ecf8427e";  // the MD5 of nothing
  if (!entry.version_id().empty()) object["versionId"] = source.version_ids.text(entry.version_id());
  object["sequencer"] = fmt::format("{:016X}", entry.order());
  return object;
}

boost::json::object record(const EventSource& source, const Notification& notification, const metadata::JournalEntry& entry) {
  boost::json::object bucket;
  bucket["name"] = source.bucket;
  bucket["ownerIdentity"].emplace_object()["principalId"] = source.owner;
  bucket["arn"] = "arn:aws:s3:::" + source.bucket;
  boost::json::object s3;
  s3["s3SchemaVersion"] = "1.0";
  s3["configurationId"] = notification.id();
  s3["bucket"] = std::move(bucket);
  s3["object"] = object_json(source, entry);
  const std::string_view name = name_of(entry);
  const metadata::Origin& origin = entry.origin();
  boost::json::object out;
  out["eventVersion"] = version_of(name);
  out["eventSource"] = "aws:s3";
  out["awsRegion"] = source.region;
  out["eventTime"] = iso_date(entry.time_us());
  out["eventName"] = name;
  // What the cluster does by itself is done by nobody, from nowhere.
  out["userIdentity"].emplace_object()["principalId"] = origin.principal().empty() ? "s3.amazonaws.com" : origin.principal();
  out["requestParameters"].emplace_object()["sourceIPAddress"] = origin.source().empty() ? "s3.amazonaws.com" : origin.source();
  boost::json::object& answer = out["responseElements"].emplace_object();
  answer["x-amz-request-id"] = origin.request_id();
  answer["x-amz-id-2"] = origin.host_id();
  out["s3"] = std::move(s3);
  if (origin.cause() == metadata::CAUSE_TRANSITION) {
    const std::string_view storage_class = entry.storage_class().empty() ? "STANDARD" : std::string_view(entry.storage_class());
    out["lifecycleEventData"].emplace_object()["transitionEventData"].emplace_object()["destinationStorageClass"] = storage_class;
  }
  return out;
}

}  // namespace

std::string encoded_key(std::string_view key, Slash slash) {
  std::string out;
  for (const std::string_view word : split(key, ' ')) {
    percent_append(out, word, slash);
    out.push_back('+');
  }
  out.pop_back();
  return out;
}

bool is_reported(const Notification& notification, std::string_view event) {
  return (notification.has_minio_region() ? std::ranges::count(kMinioEvents, event) : std::ranges::count(kEvents, event)) != 0;
}

bool is_wanted(const Notification& notification, const metadata::JournalEntry& entry) {
  const std::string_view key = entry.key();
  // An entry does not name its group. With several, a subscription may thus also get what older ones were still waiting for.
  const auto is_after = [&](const Told::Journal& head) { return entry.sequence() > head.sequence(); };
  const bool has_begun = notification.has_start() ? std::ranges::any_of(notification.start().journals(), is_after)
                                                  : entry.time_us() >= notification.since_us();
  // A subscription that came from a backup has a time but no start. Its target knows the objects that were restored with it.
  const bool is_loaded = entry.origin().cause() == metadata::CAUSE_RESTORE && !(entry.has_before() && entry.node().deleted());
  if (is_loaded && !notification.has_start() && notification.since_us() != 0) {
    return false;
  }
  return has_begun && key.starts_with(notification.prefix()) && key.ends_with(notification.suffix()) &&
         wants_event(notification, name_for(notification, entry));
}

// Heads only grow, and so does their sum.
std::uint64_t start_position(const Notification& notification) {
  std::uint64_t sum = 0;
  for (const Told::Journal& head : notification.start().journals()) sum += head.sequence() + 1;
  return sum;
}

std::vector<metadata::JournalEntry> with_folder_moves(std::vector<metadata::JournalEntry> entries) {
  std::vector<metadata::JournalEntry> out;
  out.reserve(entries.size());
  for (metadata::JournalEntry& entry : entries) {
    if (entry.internal() && !entry.former_key().empty()) {
      entry.clear_internal();
      entry.clear_version_id();
      entry.set_etag(md5({}));  // an implied folder has none, like a delete marker
      metadata::JournalEntry& removal = out.emplace_back(entry);
      removal.set_kind(metadata::JOURNAL_DELETE);
      removal.set_key(entry.former_key());
    }
    out.push_back(std::move(entry));
  }
  return out;
}

bool overlap(const Notification& one, const Notification& other) {
  if (!one.prefix().starts_with(other.prefix()) && !other.prefix().starts_with(one.prefix())) return false;
  if (!one.suffix().ends_with(other.suffix()) && !other.suffix().ends_with(one.suffix())) return false;
  const auto both_want = [&](std::string_view event) {
    return wants_event(one, event.substr(kEventPrefix.size())) && wants_event(other, event.substr(kEventPrefix.size()));
  };
  return std::ranges::any_of(kEvents, both_want) || std::ranges::any_of(kMinioEvents, both_want);
}

std::string event_message(const EventSource& source, const std::vector<Notification>& notifications,
                          const std::vector<metadata::JournalEntry>& entries) {
  boost::json::array records;
  for (const metadata::JournalEntry& entry : entries) {
    for (const Notification& notification : notifications) {
      if (is_wanted(notification, entry)) records.push_back(record(source, notification, entry));
    }
  }
  if (records.empty()) return {};
  boost::json::object message;
  message["Records"] = std::move(records);
  return boost::json::serialize(message);
}

boost::json::object listener_record(const EventSource& source, const Notification& notification,
                                    const metadata::JournalEntry& entry) {
  boost::json::object event = record(source, notification, entry);
  event["eventName"] = std::string(kEventPrefix).append(name_for(notification, entry));
  event["s3"].as_object()["object"].as_object()["key"] = entry.key();
  // The writer is recorded only in a bucket that has notifications.
  event["userIdentity"].as_object()["principalId"] = entry.origin().principal();
  event["requestParameters"].as_object()["sourceIPAddress"] = entry.origin().source();
  event["source"].emplace_object()["host"] = entry.origin().source();
  return event;
}

std::string listener_lines(const EventSource& source, const Notification& notification,
                           const std::vector<metadata::JournalEntry>& entries) {
  std::string out;
  for (const metadata::JournalEntry& entry : with_folder_moves(entries)) {
    if (!is_wanted(notification, entry)) continue;
    out.append(R"({"Records":[)").append(boost::json::serialize(listener_record(source, notification, entry))).append("]}\n");
  }
  return out;
}

std::string test_message(const EventSource& source, const Notification& notification) {
  boost::json::object message;
  message["Service"] = "Amazon S3";
  message["Event"] = "s3:TestEvent";
  message["Time"] = iso_date(notification.since_us());
  message["Bucket"] = source.bucket;
  message["RequestId"] = notification.test().request_id();
  message["HostId"] = notification.test().host_id();
  return boost::json::serialize(message);
}

}  // namespace gabion::gateway::upkeep
