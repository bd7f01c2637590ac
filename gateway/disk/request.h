// One request of the disk API: its parameters, its JSON body and its JSON response. It belongs to one task.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/aws/authenticate.h"
#include "gateway/aws/uri.h"
#include "gateway/objects/envelope.h"
#include "gateway/objects/layer.h"

namespace gabion::gateway::disk {

namespace json = boost::json;
using objects::Failure;
using objects::Outcome;

struct Route;

class Request final : public objects::HttpCall {
 public:
  explicit Request(http::Exchange& of) : HttpCall(of) {}

  // A query parameter, decoded; nullptr if it is absent.
  const std::string* parameter(std::string_view name) const;
  // InvalidArgument if it is absent.
  Outcome<std::string> required(std::string_view name) const;
  // InvalidArgument unless it is absent or a number from `least` to `most`.
  Outcome<std::optional<std::uint64_t>> number(std::string_view name, std::uint64_t least, std::uint64_t most) const;
  // InvalidArgument unless it is absent or "true".
  Outcome<bool> flag(std::string_view name) const;
  // From `node` or `path`; the root if there is neither.
  Outcome<objects::NodeRef> node_ref() const;
  // From `page` and `limit`.
  Outcome<objects::PageQuery> page_query() const;

  // The body, verified against its signature. MalformedJSON unless it is an object. With `attached`, a zero byte may end the
  // JSON, and the bytes after it go there.
  task<Outcome<json::object>> read_json(std::size_t limit = 64 * KiB, std::string* attached = nullptr);
  task<Outcome<>> respond(json::value body, int status = 200);
  // From now on a slow operation begins a 200 response with white space, so that proxies do not time out. A failure is then
  // reported only by the "error" member of the body.
  void allow_early_response();

  task<void> write_error(const Failure& error) override;
  objects::Summary summary() const override;
  objects::AccessDetails access_details() const override;
  policy::Values find_fact(std::string_view key) const override;
  std::optional<WallMicros> signed_at() const override;

  s3::RequestTarget target;
  s3::Authentication authentication;
  const Route* route = nullptr;
  std::string disk;     // empty for a route that is about no disk
  std::string subject;  // the path that the request is about, for the audit log
  std::string detail;   // likewise, such as the id of a link or member
};

// The members of a JSON object. Each fails with InvalidArgument, which names the member, if it has another type.
class Fields {
 public:
  explicit Fields(const json::object& object) : object_(object) {}

  // InvalidArgument for a member that is not among these: a typing error must not be ignored.
  Outcome<> allow_only(std::initializer_list<std::string_view> names) const;
  Outcome<std::optional<std::string>> text(std::string_view name) const;
  Outcome<std::string> required_text(std::string_view name) const;
  Outcome<std::optional<std::int64_t>> integer(std::string_view name, std::int64_t least, std::int64_t most) const;
  Outcome<bool> flag(std::string_view name) const;  // false if it is absent
  // From "node" or "path"; the root if there is neither.
  Outcome<objects::NodeRef> node_ref() const;

 private:
  const json::object& object_;
};

// A path without the slash that people put in front of it.
std::string typed_path(std::string_view path);
// InvalidArgument, which has the `name` of the parameter or member.
Outcome<std::string> read_node_id(std::string_view name, std::string_view text);

inline Failure invalid(std::string message) { return {s3::kInvalidArgument, std::move(message)}; }

}  // namespace gabion::gateway::disk
