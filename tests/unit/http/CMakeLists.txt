gabion_test(http_test unit
  SOURCES address_test.cc chunked_response_test.cc form_reader_test.cc
    hostile_requests_test.cc input_buffer_test.cc parsed_body_test.cc parser_test.cc
    proxy_test.cc response_budget_test.cc rounds_test.cc router_test.cc swift_requests_test.cc
    session_test.cc session_timeout_test.cc server_test.cc tls_stream_test.cc
  LINK gateway)
