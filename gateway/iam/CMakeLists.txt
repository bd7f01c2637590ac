# iam: who there is. Tenants, users, roles, policies and keys, as every gateway knows them, and how they are changed.
gabion_protobuf(gateway_iam_records SOURCES accounts.proto)

gabion_component(gateway_iam
  SOURCES account_keys.cc account_limits.cc account_passwords.cc account_policies.cc account_roles.cc account_tenants.cc account_users.cc
  accounts.cc authority.cc account_secrets.cc
    builtin_policies.cc caller_facts.cc directory.cc key_uses.cc names.cc passwords.cc tenant_view.cc
  LINK common gateway_policy gateway_iam_records metadata_records)
