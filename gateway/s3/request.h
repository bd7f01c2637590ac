// Request is what is known of one S3 request before any operation runs: which bucket and key it names, its decoded
// query, who sent it, and where its answer goes. One per request, on one task; `exchange` must outlive it.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/opaque_ids.h"
#include "gateway/aws/authenticate.h"
#include "gateway/aws/error.h"
#include "gateway/aws/uri.h"
#include "gateway/http/exchange.h"
#include "gateway/s3/bucket_access.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::limits {
class Permit;
}

namespace gabion::gateway::s3 {

struct Route;
struct StatedFact;
class SlowExchange;

// What a request is about: the service (no bucket), a bucket (no key) or an object.
struct Target {
  Target() = default;
  std::string bucket;  // as the request names it: see BucketName in names.h
  std::string key;
  bool virtual_host = false;
};

// Takes the decoded path apart. The Host decides first: below one of `domains`, the rest of it is the bucket.
S3Result<Target> find_target(std::string_view path, std::string_view host, const std::vector<std::string>& domains);

// A bucket that was looked up.
struct KnownBucket : BucketAccess {
  KnownBucket() = default;
  metadata::Bucket record;
  // The actions that the sender wants of a key, where its object decides about them: see admit_to_key() in access.h.
  std::array<std::string_view, 2> undecided;
};

// "192.0.2.7:50312" and "[2001:db8::1]:50312" without the port.
std::string_view address_of(std::string_view peer);

using TagSet = google::protobuf::RepeatedPtrField<metadata::Pair>;

// The tags that the object of a request has, for policies whose conditions name them. Most do not, so they are read only when one
// has asked: see object_tags.h.
struct ExistingTags {
  ExistingTags() = default;
  bool asked = false;
  std::optional<TagSet> known;
};

// What the cluster itself asks for, as a service of AWS does for the owner of a bucket: it has no credentials, and may do what
// the bucket's policy and ACL let that service do.
struct ServiceCaller {
  ServiceCaller() = default;
  std::string name;            // "logging.s3.amazonaws.com"
  std::string source_bucket;   // whose logs or inventory it writes
  std::string source_account;  // the tenant of that one
  std::string grants;          // who else may use what it writes, as an ACL has it; empty: nobody
};

// Of the object that a copy was made from, for the access log of its bucket.
struct CopiedFrom {
  CopiedFrom() = default;
  metadata::Bucket bucket;
  std::string key;
  std::string version;  // as the request names it
  std::uint64_t size = 0;
};

struct Request {
  explicit Request(http::Exchange& e) : exchange(e), head(e.head()), context(e.context()) {}

  // A parameter of the query; the first of a repeated name counts.
  const std::string* find_parameter(std::string_view name) const;
  std::string_view parameter(std::string_view name) const;  // empty when absent
  bool has_parameter(std::string_view name) const { return find_parameter(name) != nullptr; }
  // A header by its lower-case name. Presigned URLs may carry x-amz-* headers in their query, as SDKs put them
  // there; they count as if they were sent as headers, because they are signed.
  const std::string* find_header(std::string_view name) const;
  std::string_view header(std::string_view name) const;  // empty when absent
  bool has_header(std::string_view name) const { return find_header(name) != nullptr; }
  // A header that is sent several times is the list of its values (RFC 9110, 5.3).
  std::optional<std::string> joined_header(std::string_view name) const;
  // Moves the x-amz-* headers of a presigned query into `hoisted`. Checksums there are ignored: the JavaScript SDK
  // presigns the checksum of an empty body.
  void hoist_headers();

  http::Exchange& exchange;
  const http::RequestHead& head;
  Context context;
  RequestTarget uri;
  Target target;
  Authentication authentication;
  std::vector<http::Header> hoisted;
  std::vector<http::Header> begun_with;  // of the upload that it goes on with: see keep_demanded_headers() in uploads.h
  const Route* route = nullptr;
  KnownBucket bucket;  // the target's, once the request is admitted (access.h)
  mutable ExistingTags existing_tags;
  mutable std::optional<TagSet> sent_tags;  // in the body, or of the source of a copy; others are in x-amz-tagging
  std::optional<S3Result<metadata::Lock>> sent_lock;  // in the body: see read_sent_lock() in locks.h
  mutable const StatedFact* stated = nullptr;         // see facts.h

  // What became of each key, where there are several, for the audit log.
  struct Item {
    std::string key;
    std::string_view error;  // the name of its code; empty: it was done
  };
  std::vector<Item> items;

  // For the access log of the bucket.
  std::optional<std::uint64_t> object_size;  // of the object that it wrote, or read or a part of it
  std::optional<CopiedFrom> copied_from;
  mutable bool needed_acl = false;           // no policy would have let it in
  bool website = false;                      // it asks for a page

  std::optional<ServiceCaller> service;  // absent: a client has sent it
  bool appends = false;                  // the bytes it brings go behind those of an object, and make none
  limits::Permit* permit = nullptr;  // what it may do by its limits (limits.h); nullptr: everything
  TimePoint received;  // what is needed to admit it: its head, and of some a part of the body
  SlowExchange* slow = nullptr;      // below `exchange`, for operations that may take long
  OpaqueIds version_ids;             // how its sender sees the ids of versions
  std::string storage_class;         // that the bytes it brings are written in, once that is known; empty: STANDARD
};

}  // namespace gabion::gateway::s3
