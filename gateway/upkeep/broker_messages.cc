#include "gateway/upkeep/broker_messages.h"

#include <algorithm>
#include <boost/json.hpp>

#include "common/async.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/encryption.pb.h"

namespace gabion::gateway::upkeep {
namespace {

constexpr std::size_t kLookupsAtOnce = 50;
// A version keeps internal values among its headers too.
constexpr std::string_view kSentHeaders[] = {"cache-control", "content-disposition", "content-encoding", "content-language",
                                             "expires"};

using MadeVersion = std::optional<metadata::Version>;

// Nothing for SSE-C, whose metadata is shown only to those who have the key.
task<Result<MadeVersion>> made_version(Context ctx, metadata::Metadata& metadata, metadata::BucketId bucket,
                                       const metadata::JournalEntry& entry) {
  if (entry.kind() == metadata::JOURNAL_DELETE || entry.etag().empty()) co_return MadeVersion();
  auto found = co_await metadata.version(ctx, bucket, entry.key(), entry.version_id(), metadata::Metadata::With::version);
  if (!found && found.error().code != Errc::not_found) co_return found.error();
  // A later sequence means that the version was replaced since.
  if (!found || found->version.sequence() > entry.sequence()) co_return MadeVersion();
  objects::ObjectEncryption encryption;
  if (!encryption.ParseFromString(found->version.encryption()) || !encryption.nonce().empty()) co_return MadeVersion();
  co_return MadeVersion(std::move(found->version));
}

// Headers may have any bytes, and JSON may not.
std::string as_utf8(const std::string& text) { return is_valid_utf8(text) ? text : percent_encode(text, Slash::keep); }

// As Go writes header names: X-Amz-Meta-Camera-Model.
std::string metadata_header(const std::string& name) {
  std::string out = "X-Amz-Meta-";
  for (const char c : as_utf8(name))
    out.push_back(out.back() == '-' && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c);
  return out;
}

void add_metadata(const metadata::Version& version, boost::json::object& object) {
  const std::string type = version.content_type().empty() ? "binary/octet-stream" : as_utf8(version.content_type());
  object["contentType"] = type;
  boost::json::object& all = object["userMetadata"].emplace_object();
  all["content-type"] = type;
  for (const metadata::Pair& pair : version.headers()) {
    const std::string name = to_lower(pair.name());
    if (std::ranges::count(kSentHeaders, name) != 0) all[name] = as_utf8(pair.value());
  }
  for (const metadata::Pair& pair : version.user_metadata()) all[metadata_header(pair.name())] = as_utf8(pair.value());
}

brokers::Message broker_message(const EventSource& source, const Notification& notification, const metadata::JournalEntry& entry,
                                const MadeVersion& version) {
  boost::json::object event = listener_record(source, notification, entry);
  event["eventVersion"] = "2.0";
  event["eventSource"] = "minio:s3";
  event["requestParameters"].as_object().insert({{"principalId", entry.origin().principal()}, {"region", source.region}});
  event["source"].as_object().insert({{"port", ""}, {"userAgent", ""}});
  boost::json::object& object = event["s3"].as_object()["object"].as_object();
  object["key"] = encoded_key(entry.key(), Slash::encode);
  if (version) add_metadata(*version, object);
  brokers::Message out;
  // Tenants may have buckets of the same name, and share the target.
  out.bucket = source.owner == "default" ? source.bucket : source.owner + ":" + source.bucket;
  out.key = out.bucket + "/" + entry.key();
  out.event = event["eventName"].as_string();
  boost::json::object envelope;
  envelope["EventName"] = out.event;
  envelope["Key"] = out.key;
  envelope["Records"].emplace_array().push_back(std::move(event));
  out.body = boost::json::serialize(envelope);
  return out;
}

}  // namespace

task<Result<std::vector<brokers::Message>>> broker_messages(Context ctx, metadata::Metadata& metadata, metadata::BucketId bucket,
                                                            const EventSource& source, std::span<const Notification> wanted,
                                                            std::span<const metadata::JournalEntry> entries) {
  std::vector<brokers::Message> out;
  while (!entries.empty()) {
    const std::size_t count = std::min(entries.size(), kLookupsAtOnce);
    std::vector<task<Result<MadeVersion>>> lookups;
    lookups.reserve(count);
    for (const auto& entry : entries.first(count)) lookups.push_back(made_version(ctx, metadata, bucket, entry));
    const auto versions = co_await gather(std::move(lookups));
    for (std::size_t i = 0; i < count; ++i) {
      if (!versions[i]) co_return versions[i].error();
      // Subscriptions with an arn:minio may overlap, and their target gets the event once.
      const auto first = std::ranges::find_if(wanted, [&](const Notification& one) { return is_wanted(one, entries[i]); });
      if (first != wanted.end()) out.push_back(broker_message(source, *first, entries[i], *versions[i]));
    }
    entries = entries.subspan(count);
  }
  co_return out;
}

}  // namespace gabion::gateway::upkeep
