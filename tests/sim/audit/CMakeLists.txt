gabion_test(audit_sim sim SOURCES log_test.cc shipper_test.cc LINK gateway)
