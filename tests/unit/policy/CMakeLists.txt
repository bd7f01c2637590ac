gabion_test(policy_test unit
  SOURCES condition_test.cc decide_test.cc parse_test.cc pattern_test.cc policy_test.cc
  LINK gateway)
