// The functions of OpenLDAP's client library, which is loaded at first use. Thread-safe.
#pragma once

#include <ldap.h>
#include <openldap.h>

#include "common/shared_library.h"

namespace gabion::gateway::ldap {

struct Library {
  SharedLibrary file{"libldap.so.2", "libldap-2.5.so.0"};
  GABION_SHARED_FUNCTION(ber_memfree);
  GABION_SHARED_FUNCTION(ber_sockbuf_ctrl);
  GABION_SHARED_FUNCTION(ldap_control_find);
  GABION_SHARED_FUNCTION(ldap_control_free);
  GABION_SHARED_FUNCTION(ldap_controls_free);
  GABION_SHARED_FUNCTION(ldap_create_page_control);
  GABION_SHARED_FUNCTION(ldap_err2string);
  GABION_SHARED_FUNCTION(ldap_get_dn);
  GABION_SHARED_FUNCTION(ldap_get_option);
  GABION_SHARED_FUNCTION(ldap_get_values_len);
  GABION_SHARED_FUNCTION(ldap_init_fd);
  GABION_SHARED_FUNCTION(ldap_install_tls);
  GABION_SHARED_FUNCTION(ldap_msgfree);
  GABION_SHARED_FUNCTION(ldap_parse_pageresponse_control);
  GABION_SHARED_FUNCTION(ldap_parse_result);
  GABION_SHARED_FUNCTION(ldap_result);
  GABION_SHARED_FUNCTION(ldap_sasl_bind_s);
  GABION_SHARED_FUNCTION(ldap_search_ext);
  GABION_SHARED_FUNCTION(ldap_set_option);
  GABION_SHARED_FUNCTION(ldap_start_tls_s);
  GABION_SHARED_FUNCTION(ldap_unbind_ext);
  GABION_SHARED_FUNCTION(ldap_value_free_len);
};

// unavailable: libldap is not installed.
Result<const Library*> library();

}  // namespace gabion::gateway::ldap
