gabion_fuzz(fuzz_ldap_syntax SOURCES fuzz_ldap_syntax.cc LINK gateway)
