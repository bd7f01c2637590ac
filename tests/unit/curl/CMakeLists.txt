gabion_test(curl_test unit SOURCES client_test.cc LINK net)
