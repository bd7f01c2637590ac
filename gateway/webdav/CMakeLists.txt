# webdav: the WebDAV dialect of disks. It shares the sign-in throttle and the Range parser with Swift.
gabion_protobuf(gateway_webdav_records SOURCES webdav.proto)

gabion_component(gateway_webdav
  LINK common gateway_webdav_records gateway_files gateway_objects gateway_http gateway_iam gateway_swift pugixml::pugixml)
