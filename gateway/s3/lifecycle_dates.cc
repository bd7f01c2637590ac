#include "gateway/s3/lifecycle_dates.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/upkeep/due.h"

namespace gabion::gateway::s3 {
namespace {

using RulesPtr = std::shared_ptr<const upkeep::Rules>;

// What cannot be read removes nothing either.
RulesPtr parse_rules(std::string_view text) {
  auto rules = std::make_shared<upkeep::Rules>();
  if (!rules->ParseFromArray(text.data(), static_cast<int>(text.size()))) rules->Clear();
  return rules;
}

// nullptr when they cannot be had: the request does not depend on them.
task<RulesPtr> find_lifecycle_rules(const Service& service, const Request& request) {
  const metadata::Bucket& bucket = request.bucket.record;
  auto rules = co_await service.buckets.setting(request, bucket, metadata::DOCUMENT_LIFECYCLE, &parse_rules);
  co_return rules ? *std::move(rules) : nullptr;
}

}  // namespace

task<void> tell_expiration(const Service& service, Request& request, const metadata::Version& version) {
  if (request.has_parameter("versionId")) co_return;
  const RulesPtr rules = co_await find_lifecycle_rules(service, request);
  if (!rules) co_return;
  upkeep::Subject subject;
  subject.key = request.target.key;
  subject.size = version.size();
  subject.modified = version.modified_us();
  subject.tags = &version.tags();
  const auto expiry = upkeep::expiry_of(*rules, subject, service.options.lifecycle_day);
  if (!expiry) co_return;
  const std::string rule = percent_encode(expiry->rule, Slash::encode);
  request.exchange.set_header("x-amz-expiration", fmt::format(R"(expiry-date="{}", rule-id="{}")", http_date(expiry->at), rule));
}

task<void> tell_abortion(const Service& service, Request& request, WallMicros initiated) {
  const RulesPtr rules = co_await find_lifecycle_rules(service, request);
  if (!rules) co_return;
  const auto deadline = upkeep::abortion_of(*rules, request.target.key, initiated, service.options.lifecycle_day);
  if (!deadline) co_return;
  request.exchange.set_header("x-amz-abort-date", http_date(deadline->at));
  request.exchange.set_header("x-amz-abort-rule-id", percent_encode(deadline->rule, Slash::encode));
}

}  // namespace gabion::gateway::s3
