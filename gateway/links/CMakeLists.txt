# links: share links for the files and folders of disks, their pages under /_s/, and zip downloads.
gabion_protobuf(gateway_links_records SOURCES link.proto)

gabion_component(gateway_links
  LINK common gateway_links_records gateway_edge
    gateway_files gateway_previews gateway_objects gateway_aws gateway_usage gateway_http gateway_iam Boost::json)
