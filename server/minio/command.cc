#include "server/minio/command.h"

#include <fmt/format.h>
#include <algorithm>
#include "common/check.h"
#include "common/encoding.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "maintenance/import/minio/policy.h"

namespace gabion::serve::mc {
namespace {

// AWS cannot disable users or groups, so it has no names for these.
constexpr api::Action kStatusActions[] = {{"EnableUser", api::About::user},
                                          {"DisableUser", api::About::user},
                                          {"EnableGroup", api::About::group},
                                          {"DisableGroup", api::About::group}};

}  // namespace

std::vector<std::string> Command::parameters(std::string_view name) const {
  std::vector<std::string> values;
  for (const gateway::s3::QueryParameter& each : uri.query) {
    if (each.name == name) values.push_back(each.value);
  }
  return values;
}

std::string Command::parameter(std::string_view name) const {
  const gateway::s3::QueryParameter* const found = uri.find(name);
  return found != nullptr ? found->value : std::string();
}

const json::value& Command::member(std::string_view name) const {
  static const json::value none;
  const json::value* const found = body.if_contains(name);
  return found != nullptr ? *found : none;
}

ApiResult<std::string> Command::text(std::string_view name) const {
  const json::value& value = member(name);
  if (value.is_null()) return std::string();
  if (!value.is_string()) return ApiError(kInvalidArgument, fmt::format("\"{}\" must be a string", name));
  return std::string(value.get_string());
}

ApiResult<std::vector<std::string>> Command::texts(std::string_view name) const {
  std::vector<std::string> out;
  for (const json::value& item : minio::as_list(&member(name))) {
    if (!item.is_string()) return ApiError(kInvalidArgument, fmt::format("\"{}\" must be a list of strings", name));
    out.emplace_back(item.get_string());
  }
  return out;
}

ApiResult<> Command::authorize(std::string_view name, Arguments arguments) const {
  const auto own = std::ranges::find(kStatusActions, name, &api::Action::name);
  const api::Action* const action = own != std::end(kStatusActions) ? own : api::find_action(name);
  GABION_CHECK(action != nullptr, "commands name actions of IAM");
  std::string form = fmt::format("Action={}", name);
  for (const auto& [key, value] : arguments) form += fmt::format("&{}={}", key, percent_encode(value, Slash::encode));
  TRY(const api::Parameters parsed, for_minio(api::Parameters::parse(form)));
  const gateway::s3::Authentication& sender = audited.caller;
  api::MoreFacts known(facts);
  for (const std::string_view each : split(minio_actions, ' ')) known.add(minio::kMinioActionKey, fmt::format("admin:{}", each));
  gateway::s3::XmlWriter unused(name);
  const bool temporary = !sender.session_token.empty();
  return api::authorize(*action,
                        {ctx, action->about, parsed, sender.identity, tenant, sender.access_key, temporary, known, unused});
}

ApiError to_minio(const Error& error) {
  ApiError out = api::to_api(error);
  if (out.code->status < 500 && error.code != Errc::denied) out.code = &kInvalidArgument;
  return out;
}

ApiResult<bool> is_enabled(std::string_view status) {
  if (status == "enabled" || status == "on") return true;
  if (status == "disabled" || status == "off") return false;
  return ApiError(kInvalidArgument, "the status must be enabled or disabled");
}

std::vector<std::string> policy_names(const google::protobuf::RepeatedPtrField<std::string>& arns) {
  std::vector<std::string> names;
  names.reserve(static_cast<std::size_t>(arns.size()));
  for (const std::string& arn : arns) names.push_back(arn.substr(arn.rfind('/') + 1));
  std::ranges::sort(names);
  return names;
}

}  // namespace gabion::serve::mc
