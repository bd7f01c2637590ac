gabion_fuzz(fuzz_audit_record SOURCES fuzz_audit_record.cc LINK gateway)
