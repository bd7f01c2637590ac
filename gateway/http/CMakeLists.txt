# http: HTTP/1.1 over a ByteStream. parser.cc is the only file that includes Beast.
gabion_component(gateway_http LINK common net)
