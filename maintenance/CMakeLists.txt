# maintenance: repair, rebalance, re-encoding, scrub, garbage collection and key rotation.
gabion_component(maintenance LINK common gateway_data metadata_records)
