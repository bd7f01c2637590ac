// Any bytes as a configuration snapshot, a policy to rename or a time to restore.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/check.h"
#include "common/exact_date.h"
#include "maintenance/backup/restore/buckets.h"
#include "maintenance/backup/restore/destroyed.h"
#include "maintenance/backup/restore/rights.h"
#include "maintenance/backup/restore/snapshot.h"

namespace gabion::backup::restore {
namespace {

void check_input(std::string_view text) {
  if (auto snapshot = parse_snapshot(text)) {
    Destroyed destroyed;
    destroyed.add(*snapshot);
    for (const metadata::Bucket& bucket : snapshot->buckets()) (void)destroyed.covers(bucket);
    for (metadata::Record& record : *snapshot->mutable_accounts()) {
      (void)convert_account_secrets(record, [](std::string& secret, const std::string& owner) { secret += owner; });
    }
    keep_common_credentials(*snapshot, Snapshot());
  }
  GABION_CHECK(rename_in_policy(std::string(text), "a", "a") == text, "the same name changes nothing");
  GABION_CHECK(rename_in_policy(std::string(text), "a", "b").size() == text.size(), "only names change");
  if (const auto time = parse_exact_date(text)) {
    GABION_CHECK(*time - *parse_iso_day_or_date(text) < 1'000'000, "a fraction is less than a second");
  }
}

}  // namespace
}  // namespace gabion::backup::restore

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gabion::backup::restore::check_input(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
