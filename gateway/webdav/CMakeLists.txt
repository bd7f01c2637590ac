# webdav: the WebDAV dialect of disks.
gabion_protobuf(gateway_webdav_records SOURCES webdav.proto)

gabion_component(gateway_webdav
  LINK common gateway_webdav_records gateway_files gateway_moves gateway_objects gateway_http gateway_iam pugixml::pugixml)
