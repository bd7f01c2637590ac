// Any bytes as where a bucket is logged to, or as an inventory: they are refused, or can be written as XML and read again.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "gateway/s3/bucket/inventory_body.h"
#include "gateway/s3/bucket/logging_body.h"
#include "tests/fuzz/xml_round_trip.h"

using namespace gabion;
using namespace gabion::gateway;

namespace {

struct OneTenant final : iam::FixedCredentials {
  std::optional<iam::Credential> find(std::string_view, std::string_view) const override { return std::nullopt; }
  bool has_tenant(std::string_view name) const override { return name == "acme"; }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string body(reinterpret_cast<const char*>(data), size);
  const OneTenant tenants;
  const auto logging = s3::parse_logging(body, tenants);
  if (logging && *logging && !has_replacements(s3::logging_xml(*logging))) {
    const auto again = s3::parse_logging(s3::logging_xml(*logging), tenants);
    GABION_CHECK(again && *again && (*again)->target() == (*logging)->target() && (*again)->prefix() == (*logging)->prefix() &&
                     (*again)->key_format() == (*logging)->key_format(),
                 "where a bucket is logged to comes back as it was");
  }
  if (const auto inventory = s3::parse_inventory(body); inventory && !has_replacements(s3::inventory_xml(*inventory))) {
    const auto again = s3::parse_inventory(s3::inventory_xml(*inventory));
    GABION_CHECK(again && again->SerializeAsString() == inventory->SerializeAsString(), "an inventory comes back as it was");
  }
  return 0;
}
