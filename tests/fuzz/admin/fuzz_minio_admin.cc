// Any bytes as what MinIO's admin clients send: an encrypted body, a policy, or a token for metrics. No body opens without the
// key, and a policy grants actions of IAM only if it names admin actions.
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>

#include "common/check.h"
#include "common/crypto/aead.h"
#include "maintenance/import/minio/policy.h"
#include "server/minio/envelope.h"
#include "server/minio/metrics_route.h"
#include "server/minio/translation.h"

namespace {

using namespace gabion;
namespace mc = serve::mc;

class EveryKeyOperates final : public gateway::iam::FixedCredentials {
 public:
  std::optional<gateway::iam::Credential> find(std::string_view key, std::string_view) const override {
    return gateway::iam::Credential{std::string(key), "a secret", gateway::iam::root_of("default")};
  }
};

void check_envelope(std::string_view input) {
  const mc::EnvelopeKey key{std::string(mc::kSaltBytes, 's'), std::string(kKeyBytes, 'k')};
  GABION_CHECK(!mc::open_envelope(key, input), "an envelope needs the key");
  SeededRng rng(1);
  const auto opened = mc::open_envelope(key, mc::seal_envelope(key, input, rng));
  GABION_CHECK(opened && *opened == input, "what is sealed opens");
}

void check_translation(std::string_view input) {
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(input, error);
  const auto statements = mc::translate(document);
  if (!statements || boost::json::serialize(document).find("admin:") != std::string::npos) return;
  for (const boost::json::value& statement : *statements) {
    for (const boost::json::value& action : minio::as_list(statement.as_object().if_contains("Action"))) {
      GABION_CHECK(statement.at("Effect") == "Deny" || !action.as_string().starts_with("iam:"), "IAM needs an admin action");
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  check_envelope(input);
  check_translation(input);
  const EveryKeyOperates credentials;
  mc::is_metrics_token(input, credentials, 0);
  return 0;
}
