// What clients are told of the changes of a bucket, in the form of AWS's event messages. Pure functions.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-how-to-event-types-and-destinations.html,
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html
#pragma once

#include <boost/json/fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/opaque_ids.h"
#include "common/encoding.h"
#include "gateway/upkeep/notifications.pb.h"
#include "metadata/metadata.h"

namespace gabion::gateway::upkeep {

// The events that can be asked for.
inline constexpr std::string_view kEvents[] = {
    "s3:ObjectCreated:*", "s3:ObjectCreated:Put", "s3:ObjectCreated:Post", "s3:ObjectCreated:Copy",
    "s3:ObjectCreated:CompleteMultipartUpload",
    "s3:ObjectRemoved:*", "s3:ObjectRemoved:Delete", "s3:ObjectRemoved:DeleteMarkerCreated",
    "s3:LifecycleExpiration:*", "s3:LifecycleExpiration:Delete", "s3:LifecycleExpiration:DeleteMarkerCreated",
    "s3:LifecycleTransition", "s3:ObjectTagging:*", "s3:ObjectTagging:Put", "s3:ObjectTagging:Delete", "s3:ObjectAcl:Put"};

// Those of a subscription with an arn:minio.
inline constexpr std::string_view kMinioEvents[] = {
    "s3:ObjectCreated:*", "s3:ObjectCreated:Put", "s3:ObjectCreated:Post", "s3:ObjectCreated:Copy",
    "s3:ObjectCreated:CompleteMultipartUpload", "s3:ObjectCreated:PutTagging", "s3:ObjectCreated:DeleteTagging",
    "s3:ObjectRemoved:*", "s3:ObjectRemoved:Delete", "s3:ObjectRemoved:DeleteMarkerCreated",
    "s3:ObjectTransition:*", "s3:ObjectTransition:Complete"};

// Whether a subscription of this kind ever gets the event.
bool is_reported(const Notification& notification, std::string_view event);
bool is_wanted(const Notification& notification, const metadata::JournalEntry& entry);
// Orders subscriptions by their start; 0 without one.
std::uint64_t start_position(const Notification& notification);
// A folder's move is one entry, and two events: its old key is removed and its new one created.
std::vector<metadata::JournalEntry> with_folder_moves(std::vector<metadata::JournalEntry> entries);
// Whether there can be an event that both want.
bool overlap(const Notification& one, const Notification& other);

struct EventSource {
  std::string region;
  std::string bucket;  // as its own tenant calls it
  std::string owner;   // the tenant
  OpaqueIds version_ids = {};
};
// {"Records":[...]} with what the notifications want of the entries, in their order; empty: nothing.
std::string event_message(const EventSource& source, const std::vector<Notification>& notifications,
                          const std::vector<metadata::JournalEntry>& entries);
// The same as MinIO sends it to a listener: one message a line, names that begin with "s3:", and keys that are not encoded.
std::string listener_lines(const EventSource& source, const Notification& notification,
                           const std::vector<metadata::JournalEntry>& entries);
boost::json::object listener_record(const EventSource& source, const Notification& notification,
                                    const metadata::JournalEntry& entry);
// As in the query of a URL.
std::string encoded_key(std::string_view key, Slash slash);
// The s3:TestEvent with which a notification begins.
std::string test_message(const EventSource& source, const Notification& notification);

}  // namespace gabion::gateway::upkeep
