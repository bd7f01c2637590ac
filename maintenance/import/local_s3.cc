#include "maintenance/import/local_s3.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <utility>
#include <vector>

#include "common/text.h"
#include "gateway/aws/xml.h"
#include "gateway/objects/acl.h"
#include "gateway/objects/names.h"
#include "gateway/policy/minio_meaning.h"
#include "gateway/policy/policy.h"
#include "gateway/s3/access.h"
#include "gateway/s3/bucket/lifecycle_body.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/tags.h"
#include "gateway/upkeep/due.h"

namespace gabion::importer {
namespace {

namespace http = gateway::http;
namespace s3 = gateway::s3;

// A request in memory.
class LocalExchange final : public http::Exchange {
 public:
  LocalExchange(Context ctx, http::RequestHead head, std::string body)
      : ctx_(ctx), head_(std::move(head)), body_(std::move(body)) {}

  const http::RequestHead& head() const override { return head_; }
  Context context() const override { return ctx_; }
  const std::string& request_id() const override { return id_; }
  task<Result<ByteView>> read_body() override { co_return std::exchange(was_read_, true) ? ByteView() : as_bytes(body_); }
  task<Result<void>> reserve_memory(http::BodyMemoryUse, std::size_t) override { co_return Result<void>(); }
  const std::vector<http::Header>& trailers() const override { return trailers_; }
  void set_header(std::string_view, std::string_view) override {}
  task<Result<void>> respond(int status, std::string body) override {
    response = std::move(body);
    return begin(status, 0);
  }
  task<Result<void>> begin(int status, std::uint64_t) override {
    status_ = status;
    co_return Result<void>();
  }
  task<Result<void>> write(Bytes) override { co_return Result<void>(); }
  bool responded() const override { return status_ != 0; }
  int status() const override { return status_; }
  std::uint64_t bytes_in() const override { return body_.size(); }
  std::uint64_t bytes_out() const override { return 0; }

  std::string response;

 private:
  const Context ctx_;
  const http::RequestHead head_;
  const std::string body_;
  const std::string id_ = "import";
  const std::vector<http::Header> trailers_;
  bool was_read_ = false;
  int status_ = 0;
};

Error error_of(const s3::S3Error& error) {
  std::string text = fmt::format("{}: {}", error.code->name, error.message);
  for (const auto& [name, value] : error.details) text += fmt::format(" ({}: {})", name, value);
  const bool passes = error.code->status >= 500 && error.code != &s3::kNotImplemented;
  return {passes ? Errc::unavailable : Errc::invalid, std::move(text), {.reason = std::string(error.code->name)}};
}

task<s3::S3Result<>> run_locally(const s3::Service& service, s3::Request& request) {
  CO_TRY(request.uri, s3::RequestTarget::parse(request.head.target));
  CO_TRY(request.target, s3::find_target(request.uri.path, {}, {}));
  CO_TRY(request.route, s3::find_route(request));
  CO_CHECK(co_await s3::admit(service, request));
  co_return co_await request.route->run(service, request);
}

// Servers make up the IDs of rules.
void add_leaves(const s3::XmlElement& element, const std::string& path, std::multiset<std::string>& leaves) {
  const auto children = element.children();
  for (const s3::XmlElement& child : children) add_leaves(child, fmt::format("{}/{}", path, child.name()), leaves);
  const std::string text(trim(element.text()));
  if (children.empty() && !text.empty() && !equals_ignoring_case(text, "false") && element.name() != "ID") {
    leaves.insert(fmt::format("{}={}", path, equals_ignoring_case(text, "true") ? "true" : text));
  }
}

// Neither the order of a policy's members and lists nor the names of its statements matter.
std::string policy_form(const boost::json::value& value) {
  if (!value.is_structured()) return boost::json::serialize(value);
  std::set<std::string> parts;
  if (value.is_array()) {
    for (const boost::json::value& item : value.get_array()) parts.insert(policy_form(item));
    if (parts.size() == 1) return *parts.begin();
  } else {
    for (const auto& member : value.get_object()) {
      if (member.key() != "Sid") parts.insert(boost::json::serialize(member.key()) + policy_form(member.value()));
    }
  }
  return fmt::format("({})", fmt::join(parts, ","));
}

// The Deny must hold whatever s3.policy_rules says.
void deny_versions_too(boost::json::value& statement) {
  boost::json::value* const actions = statement.get_object().if_contains("Action");
  if (actions == nullptr || !actions->is_array()) return;
  const boost::json::array written = actions->get_array();
  for (const boost::json::value& action : written) {
    const std::string_view implied = action.is_string() ? gateway::policy::version_action(action.get_string()) : "";
    if (!implied.empty() && std::ranges::count(written, boost::json::value(implied)) == 0)
      actions->get_array().emplace_back(implied);
  }
}

void hold_back_idle_counts(gateway::upkeep::Rules& rules, std::vector<std::string>& notes) {
  namespace upkeep = gateway::upkeep;
  upkeep::Rules kept;
  for (upkeep::Rule& rule : *rules.mutable_rules()) {
    if (s3::is_count_ignored_by_minio(rules, rule)) {
      notes.push_back(
          fmt::format("the expiry of noncurrent versions in the lifecycle rule '{}' is not copied: it would delete "
                      "versions that MinIO keeps",
                      rule.id()));
      rule.clear_keep_noncurrent();
      rule.clear_noncurrent_days();
      if (!upkeep::is_about_versions(rule) && !upkeep::is_about_classes(rule) && !upkeep::is_about_uploads(rule)) continue;
    }
    *kept.add_rules() = rule;
  }
  rules = std::move(kept);
}

}  // namespace

task<Result<std::string>> LocalS3::send(Context ctx, gateway::iam::IdentityPtr root, std::string method, std::string target,
                                        std::string body) const {
  http::RequestHead head;
  head.method = std::move(method);
  head.target = std::move(target);
  head.content_length = body.size();
  head.encrypted = true;  // it crosses no network
  head.headers.push_back({"user-agent", "gabion-import"});
  head.headers.push_back({"x-amz-confirm-remove-self-bucket-access", "true"});
  LocalExchange exchange(ctx, std::move(head), std::move(body));
  gateway::objects::Envelope envelope(layer_, exchange);
  s3::Request request(envelope.exchange());
  envelope.attach(request);
  request.identity = std::move(root);
  const s3::Service service{
      options_, layer_, layer_.buckets, layer_.objects, layer_.uploads, layer_.credentials(), layer_.clock(), layer_.rng(), {}};
  const auto result = co_await run_locally(service, request);
  co_await envelope.finish(result);
  if (!result) co_return error_of(result.error());
  co_return std::move(exchange.response);
}

Result<Carried> LocalS3::carry_lifecycle(std::string body, bool from_minio) const {
  auto usable = s3::usable_lifecycle(layer_, std::move(body));
  if (!usable) return error_of(usable.error());
  Carried out;
  if (from_minio || options_.minio_policies) hold_back_idle_counts(usable->rules, out.notes);
  if (!usable->rules.rules().empty()) out.text = s3::lifecycle_xml(usable->rules);
  for (const auto& [reason, only_transitions] : usable->omissions) {
    const std::string_view what = only_transitions ? "is copied without its transitions" : "is not copied";
    out.notes.push_back(fmt::format("a lifecycle rule {}: {}", what, error_of(reason).message));
  }
  return out;
}

// MinIO applies a bucket policy to anonymous requests alone. Here a statement that names accounts would begin to count.
bool LocalS3::can_name(std::string_view key) const {
  return !options_.drops_leading_slash || !gateway::objects::has_leading_slash(key);
}

bool has_minio_quota(std::string_view answer) {
  boost::system::error_code ignored;
  const boost::json::value document = boost::json::parse(answer, ignored);
  const auto is_set = [&](std::string_view pointer) {
    const boost::json::value* const bytes = document.find_pointer(pointer, ignored);
    return bytes != nullptr && bytes->is_number() && *bytes != 0;
  };
  return is_set("/quota") || is_set("/size");
}

Carried carry_minio_policy(const std::string& text) {
  boost::system::error_code error;
  boost::json::value document = boost::json::parse(text, error);
  boost::json::value* const list = document.find_pointer("/Statement", error);
  if (list == nullptr || !list->is_array()) return {text, {}};
  Carried out;
  boost::json::array kept;
  for (boost::json::value& statement : list->get_array()) {
    if (boost::json::value* const names = statement.find_pointer("/Principal/AWS", error); names && names->is_array()) {
      if (std::ranges::count(names->get_array(), boost::json::value("*")) == 0) {
        out.notes.emplace_back("the statements of its policy that name accounts are not copied: they have no effect in MinIO");
        continue;
      }
      names->emplace_array().emplace_back("*");
    }
    if (const boost::json::value* const effect = statement.find_pointer("/Effect", error); effect && *effect == "Deny") {
      out.notes.emplace_back("a Deny in its policy binds only anonymous requests in MinIO, and signed ones too here");
      deny_versions_too(statement);
    }
    gateway::policy::adapt_minio_statement(statement);
    // MinIO returns the members of these sets in any order.
    for (const std::string_view name : {"/Action", "/NotAction", "/Resource", "/NotResource"}) {
      boost::json::value* const set = statement.find_pointer(name, error);
      if (set == nullptr || !set->is_array()) continue;
      std::ranges::sort(set->get_array(), {}, [](const boost::json::value& item) { return boost::json::serialize(item); });
    }
    kept.push_back(statement);
  }
  if (kept.empty()) return out;
  *list = std::move(kept);
  out.text = gateway::policy::standard_form(boost::json::serialize(document), gateway::policy::Kind::resource);
  return out;
}

Result<void> read_stored_headers(const s3client::Fields& headers, metadata::Version& version) {
  http::RequestHead head;
  head.headers.reserve(headers.size());
  for (const auto& [name, value] : headers) head.headers.push_back({name, value});
  LocalExchange exchange({}, std::move(head), {});
  const s3::Request request(exchange);
  const auto read = s3::read_object_headers(request, version);
  // Metadata that the source has accepted is kept, whatever its size.
  if (!read && read.error().code != &s3::kMetadataTooLarge) return error_of(read.error());
  return {};
}

Result<void> read_tags(std::string body, metadata::Version& version) {
  auto tags = s3::parse_tagging(std::move(body), s3::kBucketTagsMax);
  if (!tags) return error_of(tags.error());
  version.mutable_tags()->Swap(&*tags);
  return {};
}

Result<bool> read_acl(std::string body, const std::string& owner, metadata::Version& version) {
  namespace objects = gateway::objects;
  const auto document = s3::XmlDocument::parse(std::move(body), "AccessControlPolicy");
  if (!document) return error_of(document.error());
  const std::string source_owner = document->root().child("Owner").child("ID").text();
  objects::Acl acl = objects::Acl::private_to(owner);
  bool is_whole = true;
  for (const s3::XmlElement& grant : document->root().child("AccessControlList").children()) {
    const s3::XmlElement grantee = grant.child("Grantee");
    const auto group = objects::group_of_uri(trim(grantee.child("URI").text()));
    const auto permission = objects::parse_permission(trim(grant.child("Permission").text()));
    if (group && permission) {
      acl.add({*permission, std::string(*group)});
    } else if (grantee.child("ID").text() != source_owner) {
      is_whole = false;
    }
  }
  version.set_acl(acl.is_private_to(owner) ? std::string() : acl.encode());
  return is_whole;
}

bool is_same_setting(const std::string& one, const std::string& other, std::string_view root) {
  if (root.empty()) {
    boost::system::error_code absent;
    return policy_form(boost::json::parse(one, absent)) == policy_form(boost::json::parse(other, absent));
  }
  std::multiset<std::string> leaves[2];
  for (const bool second : {false, true}) {
    const std::string& text = second ? other : one;
    if (text.empty()) continue;
    const auto document = s3::XmlDocument::parse(text, root);
    if (!document) return false;
    add_leaves(document->root(), "", leaves[second ? 1 : 0]);
  }
  return leaves[0] == leaves[1];
}

}  // namespace gabion::importer
