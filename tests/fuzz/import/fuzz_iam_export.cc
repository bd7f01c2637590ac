// Any bytes as MinIO's IAM export: a ZIP archive, or its files one to a line. No key belongs to a user that was not imported, and
// no policy allows more than S3's actions outside of MinIO's admin API.
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "common/check.h"
#include "common/text.h"
#include "maintenance/import/minio/iam_export.h"
#include "maintenance/import/minio/policy.h"
#include "maintenance/import/minio/zip.h"

namespace {

using namespace gabion;

void check_actions(std::string_view document) {
  const boost::json::value policy = boost::json::parse(document);
  for (const boost::json::value& statement : policy.at("Statement").as_array()) {
    if (statement.at("Effect") == "Deny" || !statement.as_object().contains("Action")) continue;
    if (boost::json::serialize(statement).find(minio::kMinioActionKey) != std::string::npos) continue;
    for (const boost::json::value& action : statement.at("Action").as_array()) {
      GABION_CHECK(action.as_string().starts_with("s3:"), "only actions of S3 are allowed");
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const auto lines = split(input, '\n');
  std::size_t next = 0;
  const auto files = minio::parse_iam_export([&](std::string_view name) -> Result<std::string> {
    if (input.starts_with("PK")) return minio::unzip(input, name, 1 * MiB);
    return std::string(next < lines.size() ? lines[next++] : "{}");
  });
  if (!files) return 0;
  std::set<std::string> users;
  const minio::Source source{"root", [](const std::string&) -> Result<WallMicros> { return 0; }};
  const auto report = minio::carry_over(*files, source, 1'700'000'000'000'000, [&](boost::json::object account) -> Result<void> {
    const std::string name(account.at("name").as_string());
    if (account.at("type") == "key")
      GABION_CHECK(users.contains(std::string(account.at("user").as_string())), "a key has its user");
    const boost::json::value* const document = account.if_contains("document");
    if (document != nullptr && !document->as_string().empty()) check_actions(document->as_string());
    if (name.size() % 7 == 6) return Error(Errc::invalid, "refused");
    if (account.at("type") == "user") users.insert(name);
    return {};
  });
  GABION_CHECK(report.has_value(), "a refusal does not end the import");
  return 0;
}
