# audit: the log of who did what.
gabion_component(gateway_audit LINK common net curl_transport OpenSSL::Crypto)
