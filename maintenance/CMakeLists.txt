# maintenance: repair, rebalance, scrub, garbage collection, key rotation, backup, replication, tiering and import.
gabion_component(maintenance LINK client_s3 gateway)
