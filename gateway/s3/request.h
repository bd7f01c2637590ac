// Request is what is known of one S3 request before any operation runs: which bucket and key it names, its decoded
// query, who sent it, and where its answer goes. One per request, on one task; `exchange` must outlive it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/aws/authenticate.h"
#include "gateway/aws/error.h"
#include "gateway/aws/uri.h"
#include "gateway/objects/envelope.h"
#include "gateway/s3/vocabulary.h"

namespace gabion::gateway::s3 {

struct Route;

// What a request is about: the service (no bucket), a bucket (no key) or an object.
struct Target {
  Target() = default;
  std::string bucket;  // as the request names it: see BucketName in gateway/objects/names.h
  std::string key;
  bool virtual_host = false;
};

// Takes the decoded path apart. The Host decides first: below one of `domains`, the rest of it is the bucket.
S3Result<Target> find_target(std::string_view path, std::string_view host, const std::vector<std::string>& domains);

struct Request final : objects::HttpCall {
  explicit Request(http::Exchange& e) : HttpCall(e) {}

  objects::Summary summary() const override;
  objects::AccessDetails access_details() const override;
  policy::Values find_fact(std::string_view key) const override;
  std::optional<WallMicros> signed_at() const override;
  bool supplies_all_facts() const override { return true; }
  void note_setting(std::string_view digest) const override;
  std::string_view expected_setting() const override { return header("x-gabion-if-setting"); }
  task<void> write_error(const S3Error& error) override;

  // A parameter of the query; the first of a repeated name counts.
  const std::string* find_parameter(std::string_view name) const;
  std::string_view parameter(std::string_view name) const;  // empty when absent
  bool has_parameter(std::string_view name) const { return find_parameter(name) != nullptr; }
  // A header by its lower-case name. An optional setting without a value, such as an empty x-amz-acl, counts as absent.
  const std::string* find_header(std::string_view name) const;
  std::string_view header(std::string_view name) const;  // empty when absent
  bool has_header(std::string_view name) const { return find_header(name) != nullptr; }
  // A header that is sent several times is the list of its values (RFC 9110, 5.3).
  std::optional<std::string> joined_header(std::string_view name) const;
  // The key under which an object with this name is stored.
  std::string stored_key(std::string name) const;

  RequestTarget uri;
  Target target;
  Authentication authentication;  // without its identity, which the call has
  const Route* route = nullptr;
  std::optional<TagSet> sent_tags;                    // in the body; others are in x-amz-tagging
  std::optional<S3Result<metadata::Lock>> sent_lock;  // in the body: see read_sent_lock() in locks.h
  bool website = false;                               // it asks for a page
  bool drops_leading_slash = false;                   // as in Options
  bool source_has_plus = false;                       // a bare '+' in the source of a copy was found to be a plus
};

}  // namespace gabion::gateway::s3
