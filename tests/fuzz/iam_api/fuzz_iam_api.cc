// Any bytes as a form, a session token, a web token, a set of keys, an address: each is refused or gives
// what its promises say. The first byte chooses the parser.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/check.h"
#include "common/encoding.h"
#include "gateway/iam_api/parameters.h"
#include "gateway/iam_api/session_token.h"
#include "gateway/iam_api/web_fetch.h"
#include "gateway/iam_api/web_token.h"

namespace {

using namespace gabion;
using namespace gabion::gateway::iam::api;

void check_form(std::string_view text) {
  const auto form = Parameters::parse(text);
  if (!form) return;
  for (const auto& [name, value] : form->all()) {
    GABION_CHECK(is_valid_utf8(name) && is_valid_utf8(value), "parameters are text");
    const auto members = form->members(name.substr(0, name.find(".member.")));
    GABION_CHECK(members.size() <= form->all().size(), "a list has no more members than there are parameters");
  }
}

void check_token(std::string_view text) {
  const auto token = WebToken::parse(text);
  if (!token) return;
  GABION_CHECK(!token->issuer.empty() && !token->subject.empty() && !token->audiences.empty(), "a token says whose it is");
  GABION_CHECK(text.starts_with(token->signed_text), "what is signed is what was sent");
}

void check_address(std::string_view text) {
  const auto address = WebAddress::parse(text);
  if (!address) return;
  GABION_CHECK(!address->host.empty() && address->port != 0 && address->target.starts_with('/'), "an address leads somewhere");
  GABION_CHECK((address->target + address->authority).find_first_of("\r\n ") == std::string::npos, "and stays in its line");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 8) {
    case 0: check_form(text); break;
    case 1: GABION_CHECK(!open_session(session_key(SecretKey()), text), "nobody can make a session without the key"); break;
    case 2: check_token(text); break;
    case 3: (void)WebKeys::parse(text); break;
    default: check_address(text); break;
  }
  return 0;
}
