#include "common/net/dns.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

#include <algorithm>
#include <array>

#include "common/text.h"

namespace gabion::net {
namespace {

std::optional<sockaddr_in> parse_nameserver(std::string_view text) {
  const std::size_t colon = text.find(':');
  const std::uint64_t port = colon == std::string_view::npos ? NS_DEFAULTPORT : parse_u64(text.substr(colon + 1)).value_or(0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  const bool is_address = inet_pton(AF_INET, std::string(text.substr(0, colon)).c_str(), &address.sin_addr) == 1;
  return is_address && port != 0 && port <= UINT16_MAX ? std::optional(address) : std::nullopt;
}

Error malformed_dns() { return {Errc::unavailable, "the nameserver's response is malformed"}; }

Result<std::optional<Cname>> first_cname(const unsigned char* response, int size) {
  ns_msg message;
  if (ns_initparse(response, size, &message) != 0) return malformed_dns();
  for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
    ns_rr record;
    if (ns_parserr(&message, ns_s_an, i, &record) != 0) return malformed_dns();
    if (record.type != ns_t_cname) continue;
    std::array<char, NS_MAXDNAME> target{};
    if (dn_expand(response, response + size, record.rdata, target.data(), static_cast<int>(target.size())) < 0)
      return malformed_dns();
    return std::optional(Cname{target.data(), std::chrono::seconds(record.ttl)});
  }
  return std::optional<Cname>();
}

}  // namespace

bool is_nameserver(std::string_view text) { return parse_nameserver(text).has_value(); }

Result<std::optional<Cname>> query_cname(const std::string& name, std::string_view nameserver) {
  struct __res_state resolver{};
  if (res_ninit(&resolver) != 0) return Error(Errc::unavailable, "the resolver cannot be initialized");
  resolver.retrans = 2;
  resolver.retry = 1;
  if (const auto address = parse_nameserver(nameserver)) {
    resolver.nsaddr_list[0] = *address;
    resolver.nscount = 1;
  }
  std::array<unsigned char, 4096> response{};
  const int capacity = static_cast<int>(response.size());
  const int size = res_nquery(&resolver, name.c_str(), ns_c_in, ns_t_cname, response.data(), capacity);
  const int cause = resolver.res_h_errno;
  res_nclose(&resolver);
  if (size >= 0) return first_cname(response.data(), std::min(size, capacity));
  if (cause == HOST_NOT_FOUND || cause == NO_DATA) return std::optional<Cname>();
  return Error(Errc::unavailable, hstrerror(cause));
}

}  // namespace gabion::net
