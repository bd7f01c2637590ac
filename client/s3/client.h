// A streaming, signing client of any S3 server, in path style. Thread-safe: a call resumes on the caller's executor. Nothing is
// retried without retry.h, except that a request is repeated once for the region that the server names. The client must outlive
// its tasks and downloads. Every operation is built on send(), so a simulation overrides that or the operations that it needs.
//
// Errors, whose message begins with S3's code where there is one ("NoSuchKey: ..."):
//   unavailable, deadline  no connection, a stall, a 5xx, or an answer that makes no sense. A write may have happened
//   exhausted              the server asks to slow down, is full, or a quota is used up
//   denied                 the credentials, their rights or the clock
//   not_found              no such bucket, key, version or upload; also a delete marker
//   conflict               a precondition, or another 409
//   invalid, too_large     the server refuses this request, or does not implement it
// The error of a Source is returned as it is.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/result.h"
#include "common/task.h"

namespace gabion::s3client {

// Whether the same request may succeed later although nobody changes anything.
bool retry_helps(const Error& error);
// Whether the server has answered, with a status other than 2xx.
bool is_refusal(const Error& error);
// "NoSuchBucket"; empty if the server did not answer with an S3 error.
std::string_view error_code(const Error& error);

// Headers have names in lower case. Query parameters are not encoded; a flag such as "versioning" has an empty value.
using Fields = std::map<std::string, std::string>;
// The next bytes of a stream; empty at its end.
using Source = std::function<task<Result<Bytes>>()>;

// What a request sends: `bytes`, which get a Content-MD5, or else exactly `size` bytes from `source`.
struct Body {
  Body() = default;
  explicit Body(Bytes whole) : bytes(std::move(whole)), size(bytes.size()) {}
  Body(Source stream, std::uint64_t length) : source(std::move(stream)), size(length) {}
  Bytes bytes;
  Source source;
  std::function<Source()> reopen;  // optional: the stream from its start, for a retry
  std::uint64_t size = 0;
};

struct ObjectName {
  ObjectName() = default;
  ObjectName(std::string in, std::string name, std::string id = {})
      : bucket(std::move(in)), key(std::move(name)), version(std::move(id)) {}
  std::string bucket;   // empty: the service
  std::string key;      // empty: the bucket
  std::string version;  // empty: the current one
};

struct Request {
  Request() = default;
  Request(std::string verb, ObjectName name) : method(std::move(verb)), object(std::move(name)) {}
  std::string method;
  ObjectName object;
  Fields query;
  Fields headers;
  Body body;
  bool signs_empty_body = false;             // as MinIO's admin API demands
  std::function<bool()> stopping;            // polled from another thread; true ends the request with Errc::cancelled
  std::function<void(std::size_t)> on_sent;  // called on another thread with the number of bytes of the body that have left
};

// PutObjectRetention. `mode` is GOVERNANCE or COMPLIANCE.
Request retention_request(ObjectName object, std::string_view mode, WallMicros until);

struct Answer {
  Answer() = default;
  std::string_view header(const std::string& name) const;  // empty if it is absent
  unsigned status = 0;
  Fields headers;
  std::string body;  // only from call()
};

// An answer whose body is still to be read. Destroying it ends the transfer.
class Download {
 public:
  virtual ~Download() = default;
  // Empty at the end. A body that ends early is an error.
  virtual task<Result<Bytes>> next() = 0;
  Answer answer;
};

// The rest of the body. too_large if it has more than `limit` bytes.
task<Result<std::string>> read_all(Download& download, std::size_t limit);

struct Range {
  std::uint64_t offset = 0;
  std::uint64_t length = 0;  // not 0
};

struct ObjectInfo {
  ObjectInfo() = default;
  std::uint64_t size = 0;
  std::string etag;         // without quotes
  std::string version;      // empty: the server named none
  WallMicros modified = 0;  // whole seconds; 0 after a write
  Fields headers;           // all of the answer
};

struct PutOptions {
  PutOptions() = default;
  Fields headers;  // of the object: content-type, x-amz-meta-*, x-amz-tagging, ...
  // Only of the request that makes the object visible, which is the PUT or the completion: if-none-match, content-md5 of a PUT.
  Fields final_headers;
  // Upload in exactly these parts, even if there is only one. Empty: one PUT up to `single_max` bytes, and else equal parts.
  std::vector<std::uint64_t> parts;
  std::uint64_t single_max = 256 * MiB;
  // Optional: the raw MD5 of a range of a streamed body, with which the server checks the PUT or each part.
  std::function<task<Result<std::string>>(Range)> md5_of;
  // Optional: a stream of a range of the body. Parts are then read from it, and can be retried one by one.
  std::function<Source(Range)> source_of;
};

struct ListOptions {
  ListOptions() = default;
  std::string prefix;
  std::string delimiter;
  // Where the page begins: `next` and `next_version` of the one before. For versions, `after` is a key.
  std::string after, after_version;
  std::string start_after;  // list_objects() only: a key, for the first page
  std::uint32_t limit = 1000;
};

struct Listed {
  Listed() = default;
  std::string key;
  std::uint64_t size = 0;
  std::string etag;  // without quotes
  WallMicros modified = 0;
  std::string storage_class;
  // --- Of list_versions() ---
  std::string version;  // "null" for the null version
  bool latest = false;
  bool delete_marker = false;
};

struct Listing {
  Listing() = default;
  std::vector<Listed> entries;  // in the server's order: by key; versions and markers of a key together, the newest first
  std::vector<std::string> prefixes;
  bool truncated = false;
  std::string next, next_version;
};

struct ListedBucket {
  std::string name;
  WallMicros created = 0;
};

class Client {
 public:
  virtual ~Client() = default;

  // Any signed request. An answer with a status other than 2xx is an error.
  virtual task<Result<std::unique_ptr<Download>>> send(Request request) = 0;
  // The same with the whole body, of at most 32 MiB. An <Error> document is an error, also with the status 200.
  virtual task<Result<Answer>> call(Request request);

  // A failed multipart upload is aborted, if the server can be reached.
  virtual task<Result<ObjectInfo>> put(ObjectName object, Body body, PutOptions options);
  // A range that the server does not honour exactly is an error.
  virtual task<Result<std::unique_ptr<Download>>> get(ObjectName object, std::optional<Range> range);
  virtual task<Result<ObjectInfo>> head(ObjectName object);
  // Succeeds if the key does not exist.
  virtual task<Result<void>> remove(ObjectName object);
  virtual task<Result<Listing>> list_objects(std::string bucket, ListOptions options);
  virtual task<Result<Listing>> list_versions(std::string bucket, ListOptions options);
  virtual task<Result<std::vector<ListedBucket>>> list_buckets();
};

// The same server, but every request has this Request::stopping, so that a service need not wait for a stalled one.
std::shared_ptr<Client> with_stopping(std::shared_ptr<Client> client, std::function<bool()> stopping);
// Likewise for Request::on_sent.
std::shared_ptr<Client> with_on_sent(std::shared_ptr<Client> client, std::function<void(std::size_t)> on_sent);

// What the headers of an answer say about its object. `size` is the Content-Length.
ObjectInfo object_info(const Answer& answer);

}  // namespace gabion::s3client
