// Any bytes as a directory's URL, a filter, names or a typed code are refused or understood. A name cannot change a filter.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/check.h"
#include "common/text.h"
#include "gateway/iam/names.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/typed_code.h"
#include "gateway/ldap/syntax.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion;
  using namespace gabion::gateway;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::string_view first = text.substr(0, text.find('\n')), second = text.substr(text.find('\n') + 1);
  if (const auto address = ldap::parse_url(first))
    GABION_CHECK(address->port != 0 && address->target == "/", "a URL names a server");
  if (const auto urls = ldap::split_urls(std::string(first)))
    GABION_CHECK(ldap::parse_url(urls->back()).has_value(), "each is a URL");
  GABION_CHECK(first.find(ldap::domain_of(first)) != std::string_view::npos, "a domain is part of the name");
  GABION_CHECK(iam::check_name(iam::user_name_for(text), iam::kUserNameMax, "").has_value(), "anybody gets a valid name");
  const std::string escaped = ldap::escape_value(second);
  GABION_CHECK(escaped.find_first_of(std::string_view("()*%\0", 5)) == std::string::npos, "a value has no syntax");
  if (const auto name = ldap::name_attribute(first)) {
    GABION_CHECK(ldap::fill_filter(first, escaped).find("(" + *name + "=" + escaped + ")") != std::string::npos,
                 "the name is compared");
  }
  const std::string ancestor = to_lower(ldap::common_ancestor(first, second));
  GABION_CHECK(to_lower(first).ends_with(ancestor) && to_lower(second).ends_with(ancestor), "an ancestor ends both names");
  const std::string bytes = iam::api::bytes_of_code(text);
  GABION_CHECK(iam::api::bytes_of_code(iam::api::format_code(bytes)) == bytes, "a code reads as it is shown");
  return 0;
}
