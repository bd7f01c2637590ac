#include "gateway/swift/account/account_acl.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "gateway/swift/target.h"

namespace gabion::gateway::swift {
namespace {

using Grantees = google::protobuf::RepeatedPtrField<std::string>;

Grantees* grantees_at(objects::Account& account, std::string_view level) {
  if (level == "admin") return account.mutable_admins();
  if (level == "read-write") return account.mutable_writers();
  return level == "read-only" ? account.mutable_readers() : nullptr;
}

Failure invalid_account_acl(std::string_view problem) {
  return bad_request(fmt::format("X-Account-Access-Control invalid: {}", problem));
}

}  // namespace

Outcome<> parse_account_acl(std::string_view text, objects::Account& account) {
  boost::system::error_code error;
  const boost::json::value acl = boost::json::parse(text.empty() ? std::string_view("{}") : text, error);
  if (error || !acl.is_object()) return invalid_account_acl("it must be a JSON object");
  account.clear_admins();
  account.clear_writers();
  account.clear_readers();
  for (const auto& member : acl.get_object()) {
    const std::string_view level = member.key();
    Grantees* const grantees = grantees_at(account, level);
    if (!grantees) return invalid_account_acl(fmt::format("'{}' is not admin, read-write or read-only", quote(level)));
    if (!member.value().is_array()) return invalid_account_acl(fmt::format("the value of '{}' must be a list", level));
    for (const boost::json::value& name : member.value().get_array()) {
      if (!name.is_string()) return invalid_account_acl(fmt::format("the elements of '{}' must be strings", level));
      grantees->Add(std::string(name.get_string()));
    }
  }
  return {};
}

std::string format_account_acl(const objects::Account& account) {
  boost::json::object acl;
  const auto add = [&](std::string_view level, const Grantees& grantees) {
    if (grantees.empty()) return;
    boost::json::array& names = acl[level].emplace_array();
    for (const std::string& name : grantees) names.emplace_back(name);
  };
  add("admin", account.admins());
  add("read-only", account.readers());
  add("read-write", account.writers());
  return acl.empty() ? std::string() : boost::json::serialize(acl);
}

}  // namespace gabion::gateway::swift
