# audit: the log of who did what.
gabion_component(gateway_audit
  SOURCES chain.cc log.cc receivers.cc record.cc refusals.cc segment_writer.cc segments.cc shipper.cc
  LINK common net gateway_http OpenSSL::Crypto)
