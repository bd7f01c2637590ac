# What a record in the audit log costs on this machine.
gabion_bench(audit_bench SOURCES audit_bench.cc LINK gateway)
