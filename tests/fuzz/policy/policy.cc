// Reads bytes as a policy of each kind and asks it about a few requests. Nothing may crash or take long, and a policy that only
// denies must never allow.
#include <cstdlib>
#include <tuple>

#include "gateway/policy/policy.h"
#include "gateway/policy/statement.h"
#include "gateway/policy/user_principals.h"

using namespace gabion::gateway::policy;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::vector<std::string> names = {"arn:aws:iam::acme:user/alice"};
  Caller alice;
  alice.account = "acme";
  alice.names = names;
  const ListedFacts facts = {{"aws:username", "alice"},
                             {"aws:SourceIp", "203.0.113.7"},
                             {"s3:prefix", "home/alice/"},
                             {"s3:max-keys", "10"},
                             {"aws:SecureTransport", "true"},
                             {"aws:CurrentTime", "2026-01-02T03:04:05Z"},
                             {"aws:PrincipalArn", names[0]}};
  for (const Kind kind : {Kind::identity, Kind::resource, Kind::trust}) {
    const auto policy = parse(text, kind);
    // Only a policy that does not parse is rewritten, and only into one that does.
    const std::string standard = standard_form(text, kind);
    if (standard != text && (policy || !parse(standard, kind))) std::abort();
    if (!policy) continue;
    for (const Caller& caller : {alice, Caller()}) {
      const Answer answer = (*policy)->evaluate({"s3:GetObject", "arn:aws:s3:::photos/home/alice/a.jpg", caller, facts});
      if (answer == Answer::allow && text.find("Allow") == std::string_view::npos &&
          text.find('\\') == std::string_view::npos) {
        std::abort();
      }
    }
    (*policy)->is_public();
    std::ignore = (*policy)->check_condition_keys();
    const auto numbered = [](std::string_view arn, std::string_view) { return std::string(arn) + "#2"; };
    const auto replaced = parse(replace_user_principals(std::string(text), numbered), kind);
    if (replaced && (*replaced)->principals().size() != (*policy)->principals().size()) std::abort();
  }
  return 0;
}
