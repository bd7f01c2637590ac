// The functions of OpenLDAP's client library, which is loaded at first use. Thread-safe.
#pragma once

#include <ldap.h>
#include <openldap.h>

#include "common/result.h"

namespace gabion::gateway::ldap {

#define GABION_LDAP_FUNCTIONS(X)     \
  X(ber_memfree)                     \
  X(ber_sockbuf_ctrl)                \
  X(ldap_control_find)               \
  X(ldap_control_free)               \
  X(ldap_controls_free)              \
  X(ldap_create_page_control)        \
  X(ldap_err2string)                 \
  X(ldap_get_dn)                     \
  X(ldap_get_option)                 \
  X(ldap_get_values_len)             \
  X(ldap_init_fd)                    \
  X(ldap_install_tls)                \
  X(ldap_msgfree)                    \
  X(ldap_parse_pageresponse_control) \
  X(ldap_parse_result)               \
  X(ldap_result)                     \
  X(ldap_sasl_bind_s) X(ldap_search_ext) X(ldap_set_option) X(ldap_start_tls_s) X(ldap_unbind_ext) X(ldap_value_free_len)

struct Library {
// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is a name that is declared
#define GABION_LDAP_MEMBER(name) decltype(&::name) name = nullptr;
  GABION_LDAP_FUNCTIONS(GABION_LDAP_MEMBER)
#undef GABION_LDAP_MEMBER
};

// unavailable: libldap is not installed.
Result<const Library*> library();

}  // namespace gabion::gateway::ldap
