gabion_fuzz(fuzz_http_parser SOURCES fuzz_http_parser.cc LINK gateway)
gabion_fuzz(fuzz_forwarded SOURCES fuzz_forwarded.cc LINK gateway)
gabion_fuzz(fuzz_proxy_protocol SOURCES fuzz_proxy_protocol.cc LINK gateway)
