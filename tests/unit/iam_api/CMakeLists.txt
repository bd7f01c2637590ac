gabion_test(iam_api_test unit
  SOURCES audit_test.cc authorize_test.cc console_test.cc devices_test.cc identity_providers_test.cc like_aws_test.cc
    matrix_test.cc parameters_test.cc passwords_test.cc query_api_test.cc
    session_token_test.cc sessions_test.cc totp_test.cc users_test.cc web_fetch_test.cc web_token_test.cc
  LINK gateway)
