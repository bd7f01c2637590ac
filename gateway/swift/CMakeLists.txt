# swift: the Swift dialect. The front signs users in and turns TempURL, FormPost, bulk and web requests into ordinary ones.
gabion_component(gateway_swift_front FOLDERS auth bulk web
  LINK common net curl_transport gateway_http gateway_iam gateway_audit Boost::json BZip2::BZip2 ZLIB::ZLIB)

gabion_component(gateway_swift FOLDERS . account container object
  LINK common gateway_swift_front gateway_objects gateway_http gateway_aws gateway_iam Boost::json)
