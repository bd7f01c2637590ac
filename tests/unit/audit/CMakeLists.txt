gabion_test(unit_audit unit SOURCES record_test.cc refusals_test.cc verifier_test.cc LINK gateway Boost::json)
