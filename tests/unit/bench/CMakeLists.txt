gabion_test(bench_test unit SOURCES connection_test.cc histogram_test.cc payload_test.cc signer_test.cc text_test.cc LINK commands client_s3)
