# ldap: users and groups from an LDAP directory or Active Directory. libldap is loaded at run time; the build needs its headers.
find_path(LDAP_INCLUDE_DIR openldap.h REQUIRED)
gabion_component(gateway_ldap COLD LINK common gateway_http gateway_iam gateway_policy)
