gabion_test(iam_test unit
  SOURCES accounts_test.cc authority_test.cc devices_test.cc directory_test.cc names_test.cc policies_test.cc swift_test.cc
    tenants_test.cc
  LINK gateway)
