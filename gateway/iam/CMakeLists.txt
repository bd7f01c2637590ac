# iam: who there is. Tenants, users, roles, policies and keys, as every gateway knows them, and how they are changed.
gabion_protobuf(gateway_iam_records SOURCES accounts.proto)

gabion_component(gateway_iam LINK common gateway_policy gateway_iam_records metadata_records)
