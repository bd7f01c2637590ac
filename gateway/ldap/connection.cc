#include "gateway/ldap/connection.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <mutex>

#include "common/system_cas.h"
#include "gateway/ldap/library.h"
#include "gateway/ldap/socket.h"
#include "gateway/ldap/syntax.h"

namespace gabion::gateway::ldap {
namespace {

constexpr int kPageEntries = 500, kEmptyPagesMax = 100;
constexpr ber_len_t kMessageBytesMax = 64 << 10;

std::string take_text(const Library& api, char* text) {
  std::string out = text != nullptr ? text : "";
  api.ber_memfree(text);
  return out;
}

}  // namespace

Connection::~Connection() {
  if (handle_ != nullptr) {
    const Watchdog watchdog(socket_, stop_);
    api_->ldap_unbind_ext(handle_, nullptr, nullptr);
  }
  if (socket_ >= 0) ::close(socket_);
}

Error Connection::failure(std::string_view step, int code, const Watchdog& watchdog) {
  if (watchdog.has_fired()) return {Errc::unavailable, fmt::format("{}: no response in time", step)};
  char* diagnostic = nullptr;
  api_->ldap_get_option(handle_, LDAP_OPT_DIAGNOSTIC_MESSAGE, static_cast<void*>(&diagnostic));
  std::string detail = take_text(*api_, diagnostic);
  std::erase_if(detail, [](char c) { return c < ' ' || c > '~'; });
  if (code == LDAP_SIZELIMIT_EXCEEDED) detail = "raise the service account's size limit for paged searches";
  return {code == LDAP_NO_SUCH_OBJECT ? Errc::not_found : Errc::unavailable,
          fmt::format("{}: {}{}{:.200}", step, api_->ldap_err2string(code), detail.empty() ? "" : "; ", detail)};
}

// The library reads several certificates only from a file.
Result<void> Connection::trust(const std::string& ca) {
  static std::mutex initialization;  // the first context initializes the TLS library, without a lock
  const std::lock_guard lock(initialization);
  const auto set = [this](int option, int value) { return api_->ldap_set_option(handle_, option, &value) == LDAP_OPT_SUCCESS; };
  const int file = ::memfd_create("ldap-ca", MFD_CLOEXEC);
  const std::string path = ca.empty() ? system_ca_file() : fmt::format("/proc/self/fd/{}", file);
  const bool is_set = file >= 0 && ::write(file, ca.data(), ca.size()) == std::ssize(ca) &&
                      api_->ldap_set_option(handle_, LDAP_OPT_X_TLS_CACERTFILE, path.c_str()) == LDAP_OPT_SUCCESS &&
                      set(LDAP_OPT_X_TLS_REQUIRE_CERT, LDAP_OPT_X_TLS_DEMAND) && set(LDAP_OPT_X_TLS_NEWCTX, 0);
  if (file >= 0) ::close(file);
  if (is_set) return {};
  return Error(Errc::unavailable,
               fmt::format("cannot load the CA certificates of {}", ca.empty() ? system_ca_file() : "--ldap-ca-file"));
}

Result<void> Connection::open(const std::string& url, const std::string& ca) {
  TRY(api_, library());
  TRY(const http::Address address, parse_url(url));
  TRY(socket_, connect_socket(address, stop_));
  const int duplicate = ::fcntl(socket_, F_DUPFD_CLOEXEC, 0);
  if (duplicate < 0 || api_->ldap_init_fd(duplicate, LDAP_PROTO_TCP, address.url().c_str(), &handle_) != LDAP_SUCCESS) {
    if (duplicate >= 0) ::close(duplicate);
    return Error(Errc::unavailable, "cannot set up a connection to " + address.authority);
  }
  const int version = LDAP_VERSION3;
  api_->ldap_set_option(handle_, LDAP_OPT_PROTOCOL_VERSION, &version);
  api_->ldap_set_option(handle_, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
  Sockbuf* buffer = nullptr;
  ber_len_t limit = kMessageBytesMax;
  api_->ldap_get_option(handle_, LDAP_OPT_SOCKBUF, static_cast<void*>(&buffer));
  api_->ber_sockbuf_ctrl(buffer, LBER_SB_OPT_SET_MAX_INCOMING, &limit);

  const bool is_ldaps = address.scheme == "ldaps";
  if (!is_ldaps && address.is_loopback() && ca.empty()) return {};
  TRY_OK(trust(ca));
  const Watchdog watchdog(socket_, stop_);
  const int code = is_ldaps ? api_->ldap_install_tls(handle_) : api_->ldap_start_tls_s(handle_, nullptr, nullptr);
  if (code == LDAP_SUCCESS) return {};
  Error error = failure("TLS with " + address.authority, code, watchdog);
  if (!watchdog.has_fired())
    error.message += ". The server needs a certificate for that name; give a private CA with --ldap-ca-file";
  return error;
}

Result<bool> Connection::bind(const std::string& dn, std::string password) {
  // Without either, a directory takes it for an anonymous bind, and reports success. Some end a password at a zero byte.
  if (dn.empty() || password.empty() || password.find('\0') != std::string::npos) return false;
  berval credentials{password.size(), password.data()};
  const Watchdog watchdog(socket_, stop_);
  switch (const int code = api_->ldap_sasl_bind_s(handle_, dn.c_str(), nullptr, &credentials, nullptr, nullptr, nullptr)) {
    case LDAP_SUCCESS: return true;
    case LDAP_INVALID_CREDENTIALS:
    case LDAP_INAPPROPRIATE_AUTH:
    case LDAP_INSUFFICIENT_ACCESS:  // Authentik: the person may not use the application
    case LDAP_CONSTRAINT_VIOLATION:
    case LDAP_UNWILLING_TO_PERFORM: return false;
    default: return failure("bind as " + dn, code, watchdog);
  }
}

Result<void> Connection::request_page(Search& search, std::string cookie, const Watchdog& watchdog) {
  std::string no_attributes = LDAP_NO_ATTRS;
  std::vector<char*> attributes;
  attributes.reserve(search.attributes.size() + 2);
  for (std::string& name : search.attributes) attributes.push_back(name.data());
  if (attributes.empty()) attributes.push_back(no_attributes.data());
  attributes.push_back(nullptr);
  berval position{cookie.size(), cookie.data()};
  std::array<LDAPControl*, 2> controls{};
  const bool is_subtree = !search.filter.empty();
  int code = api_->ldap_create_page_control(handle_, kPageEntries, &position, 0, controls.data());
  if (code == LDAP_SUCCESS) {
    int id = 0;
    code = api_->ldap_search_ext(handle_, search.base.c_str(), is_subtree ? LDAP_SCOPE_SUBTREE : LDAP_SCOPE_BASE,
                                 is_subtree ? search.filter.c_str() : nullptr, attributes.data(), 0, controls.data(), nullptr,
                                 nullptr, LDAP_NO_LIMIT, &id);
    api_->ldap_control_free(controls[0]);
  }
  if (code == LDAP_SUCCESS) return {};
  return failure("search of " + search.base, code, watchdog);
}

Result<std::string> Connection::finish_page(LDAPMessage* result, const Search& search, const Watchdog& watchdog) {
  int code = LDAP_DECODING_ERROR;
  LDAPControl** controls = nullptr;
  int parsed = api_->ldap_parse_result(handle_, result, &code, nullptr, nullptr, nullptr, &controls, 0);
  berval position{};
  if (LDAPControl* const paging = api_->ldap_control_find(LDAP_CONTROL_PAGEDRESULTS, controls, nullptr)) {
    ber_int_t estimate = 0;
    parsed = api_->ldap_parse_pageresponse_control(handle_, paging, &estimate, &position);
  }
  std::string cookie(std::string_view(position.bv_val, position.bv_len));
  api_->ber_memfree(position.bv_val);
  api_->ldap_controls_free(controls);
  if (code == LDAP_SUCCESS) code = parsed;
  if (code == LDAP_SUCCESS) return cookie;
  return failure("search of " + search.base, code, watchdog);
}

Entry Connection::read_entry(LDAPMessage* message, const Search& search) {
  Entry entry;
  entry.dn = take_text(*api_, api_->ldap_get_dn(handle_, message));
  for (const std::string& name : search.attributes) {
    berval** const values = api_->ldap_get_values_len(handle_, message, name.c_str());
    entry.values[name] = values != nullptr && *values != nullptr ? std::string_view((*values)->bv_val, (*values)->bv_len) : "";
    api_->ldap_value_free_len(values);
  }
  return entry;
}

Result<void> Connection::search(Search search, const Visit& visit) {
  std::string cookie;
  std::size_t messages = 0;
  int empty_pages = 0;
  do {
    if (++empty_pages > kEmptyPagesMax)
      return Error(Errc::unavailable, fmt::format("search of {}: the pages do not end", search.base));
    const Watchdog watchdog(socket_, stop_);
    TRY_OK(request_page(search, cookie, watchdog));
    for (int type = 0; type != LDAP_RES_SEARCH_RESULT;) {
      if (++messages > kEntriesMax)
        return Error(Errc::too_large, fmt::format("a search found more than {} entries", kEntriesMax));
      LDAPMessage* message = nullptr;
      type = api_->ldap_result(handle_, LDAP_RES_ANY, LDAP_MSG_ONE, nullptr, &message);
      const std::unique_ptr<LDAPMessage, decltype(api_->ldap_msgfree)> owner(message, api_->ldap_msgfree);
      if (type <= 0 || watchdog.has_fired()) return failure("search of " + search.base, LDAP_SERVER_DOWN, watchdog);
      if (type == LDAP_RES_SEARCH_ENTRY) {
        empty_pages = 0;
        TRY_OK(visit(read_entry(message, search)));
        if (search.limit == 1) {
          ::shutdown(socket_, SHUT_RDWR);
          return {};
        }
        if (search.limit != 0) --search.limit;
      }
      if (type == LDAP_RES_SEARCH_RESULT) {
        TRY(cookie, finish_page(message, search, watchdog));
      }
    }
  } while (!cookie.empty());
  return {};
}

}  // namespace gabion::gateway::ldap
