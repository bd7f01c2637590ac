# http: HTTP/1.1 over a ByteStream. parser.cc is the only file that includes Beast.
gabion_component(gateway_http
  SOURCES address.cc answer.cc chunked_decoder.cc client.cc exchange.cc parser.cc response_head.cc rounds.cc server.cc
          session.cc session_exchange.cc shares.cc
  LINK common net)
