// The commands about buckets, objects and live requests, as those in commands.h.
#pragma once

#include <cstdint>
#include <string>

#include "server/admin/buckets/inspection_documents.h"
#include "tools/admin/session.h"

namespace gabion::admin {

struct BucketWish {
  std::string tenant = "default";
  std::string name;  // "photos", "acme:photos", "s3://photos"; for an object also with "/KEY"
  std::string key, version;
  bool versioning = false, object_lock = false, with_key = false;
};

int bucket_list(Session& session, const BucketWish& wish);
int bucket_show(Session& session, const BucketWish& wish);
int bucket_create(Session& session, const BucketWish& wish);
int bucket_create_with_key(Session& session, const BucketWish& wish);  // `name` is the bucket's alone
int bucket_remove(Session& session, const BucketWish& wish);
int object_stat(Session& session, const BucketWish& wish);
int object_locate(Session& session, const BucketWish& wish);

struct AbortWish {
  std::uint64_t idle_seconds = 3600;
  bool dry_run = false, yes = false;
};
// Without a name, in all buckets of the tenant.
int bucket_abort_uploads(Session& session, const BucketWish& wish, const AbortWish& choice);

struct TraceWish {
  serve::doc::TraceRequest filters;
  std::string status;  // "404", "5xx", "400-499", ">=500"
  bool errors = false;
  std::string slower_than;               // "200ms", "2s"
  std::uint64_t count = 0, seconds = 0;  // after which it ends; 0: no limit
};
int trace_requests(Session& session, const TraceWish& wish);

}  // namespace gabion::admin
