# admin: `gabion admin`, a client of the public APIs of the admin port alone. One noun a file.
gabion_component(admin
  SOURCES
    accounts.cc audit.cc audit_verify.cc bill.cc capacity.cc change.cc client.cc cluster.cc command.cc deduplication.cc drive.cc job.cc
    limits.cc node.cc orphans.cc prices.cc progress.cc raft.cc range.cc repair.cc ring.cc scrub.cc session.cc
    storage_class.cc command_accounts.cc command_queries.cc query_answer.cc
    terminal.cc usage.cc when.cc lifecycle.cc command_keys.cc keys.cc backups.cc master_key.cc
  LINK common gateway_audit gateway_s3 bench CLI11::CLI11 Boost::json tomlplusplus::tomlplusplus)
