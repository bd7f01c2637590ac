# usage: what tenants have stored and done, by bucket and hour, and the books that it is kept in.
gabion_protobuf(gateway_usage_records SOURCES pages.proto)

gabion_component(gateway_usage LINK common gateway_data gateway_usage_records metadata_records)
