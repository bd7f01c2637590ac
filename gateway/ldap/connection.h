// Connection is one session with a directory server. It follows no referrals. Calls block, for at most kTimeout per response.
// Errors are `unavailable` unless stated otherwise. For one thread.
#pragma once

#include <functional>
#include <map>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"

struct ldap;
struct ldapmsg;

namespace gabion::gateway::ldap {

struct Library;
class Watchdog;

struct Entry {
  std::string dn;
  std::map<std::string, std::string> values;  // the first of each requested attribute; empty if it has none
};

struct Search {
  std::string base;
  std::string filter;  // empty: only the base entry itself
  std::vector<std::string> attributes;
  std::size_t limit = 0;  // if not 0, the search ends after so many entries, and the connection with it
};

class Connection {
 public:
  static constexpr std::size_t kEntriesMax = 1'000'000;
  using Visit = std::function<Result<void>(Entry)>;

  explicit Connection(std::stop_token stop) : stop_(std::move(stop)) {}
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // ldap:// uses StartTLS, except on loopback without `ca`. The certificate is always verified.
  Result<void> open(const std::string& url, const std::string& ca);
  // False if the directory rejects the credentials.
  Result<bool> bind(const std::string& dn, std::string password);
  // Reads all pages. A partial result is an error. not_found: the base does not exist.
  Result<void> search(Search search, const Visit& visit);

 private:
  Result<void> trust(const std::string& ca);
  Result<void> request_page(Search& search, std::string cookie, const Watchdog& watchdog);
  // Returns the cookie of the next page; empty after the last.
  Result<std::string> finish_page(::ldapmsg* result, const Search& search, const Watchdog& watchdog);
  Entry read_entry(::ldapmsg* message, const Search& search);
  Error failure(std::string_view step, int code, const Watchdog& watchdog);

  const std::stop_token stop_;
  const Library* api_ = nullptr;
  int socket_ = -1;  // the library has a duplicate, which it may close at any time
  ::ldap* handle_ = nullptr;
};

}  // namespace gabion::gateway::ldap
