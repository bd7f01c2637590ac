#include "gateway/policy/minio_meaning.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "common/text.h"

namespace gabion::gateway::policy {
namespace {

// MinIO checks the first action where AWS checks the second.
constexpr std::pair<std::string_view, std::string_view> kImpliedActions[] = {
    {"s3:GetObject", "s3:GetObjectVersion"},
    {"s3:DeleteObject", "s3:DeleteObjectVersion"},
    {"s3:ListBucket", "s3:ListBucketVersions"},
    {"s3:GetObjectTagging", "s3:GetObjectVersionTagging"},
    {"s3:PutObjectTagging", "s3:PutObjectVersionTagging"},
    {"s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging"},
};

constexpr std::string_view kNeverAbsentKeys[] = {"aws:referer", "aws:useragent", "s3:versionid"};

void use_names_for_ids(boost::json::value& value) {
  constexpr std::string_view kVariable = "${aws:userid}";
  if (boost::json::string* const text = value.if_string()) {
    for (std::size_t at = text->find(kVariable); at != text->npos; at = text->find(kVariable, at)) {
      text->replace(at, kVariable.size(), "${aws:username}");
    }
  } else if (boost::json::array* const list = value.if_array()) {
    std::ranges::for_each(*list, use_names_for_ids);
  } else if (boost::json::object* const object = value.if_object()) {
    for (auto& member : *object) use_names_for_ids(member.value());
    if (!object->contains("aws:userid")) return;
    boost::json::value names = object->at("aws:userid");
    object->erase("aws:userid");
    // Condition keys ignore case, so this spelling can stand beside an aws:username.
    (*object)["aws:UserName"] = std::move(names);
  }
}

bool matches_empty_text(const boost::json::value& values, bool has_wildcards) {
  if (const boost::json::array* const list = values.if_array()) {
    return std::ranges::any_of(*list, [&](const boost::json::value& one) { return matches_empty_text(one, has_wildcards); });
  }
  return values.is_string() && values.get_string().find_first_not_of(has_wildcards ? "*" : "") == boost::json::string::npos;
}

// The operator that answers for an absent key as `name` does for an empty one.
std::string operator_for_absence(const std::string& name, std::string_view key, const boost::json::value& values, bool denies) {
  // An anonymous caller's name is empty too. That is carried over only where it keeps such a caller out.
  const bool is_name = equals_ignoring_case(key, "aws:username") || equals_ignoring_case(key, "aws:userid");
  const bool is_never_absent =
      is_name ? denies != name.starts_with("StringNot") : std::ranges::count(kNeverAbsentKeys, to_lower(key)) > 0;
  const bool differs = name.starts_with("String") && !name.ends_with("IfExists") && is_never_absent &&
                       matches_empty_text(values, name.ends_with("Like"));
  return !differs ? name : name.starts_with("StringNot") ? "ForAnyValue:" + name : name + "IfExists";
}

}  // namespace

std::string_view version_action(std::string_view action) {
  const auto found =
      std::ranges::find_if(kImpliedActions, [&](const auto& pair) { return equals_ignoring_case(pair.first, action); });
  return found == std::end(kImpliedActions) ? std::string_view() : found->second;
}

void adapt_minio_statement(boost::json::value& statement) {
  boost::system::error_code absent;
  // MinIO never applies a bucket's policy to users, so an id there is one of Gabion's.
  if (!statement.find_pointer("/Principal", absent) && !statement.find_pointer("/NotPrincipal", absent))
    use_names_for_ids(statement);
  boost::json::value* const condition = statement.find_pointer("/Condition", absent);
  if (condition == nullptr || !condition->is_object()) return;
  const boost::json::value* const effect = statement.find_pointer("/Effect", absent);
  const bool denies = effect != nullptr && *effect == "Deny";
  boost::json::object adapted;
  for (const auto& [name, tests] : condition->get_object()) {
    if (!tests.is_object()) return;
    for (const auto& [key, values] : tests.get_object()) {
      const auto place = adapted.emplace(operator_for_absence(name, key, values, denies), boost::json::object()).first;
      if (!place->value().get_object().emplace(key, values).second) return;  // no test may be lost
    }
  }
  *condition = std::move(adapted);
}

std::string adapt_minio_policy(std::string text) {
  const boost::json::value written = boost::json::parse(text);
  boost::json::value document = written;
  boost::json::value& list = document.at("Statement");
  if (list.is_array()) {
    std::ranges::for_each(list.get_array(), adapt_minio_statement);
  } else {
    adapt_minio_statement(list);
  }
  return document == written ? std::move(text) : boost::json::serialize(document);
}

}  // namespace gabion::gateway::policy
