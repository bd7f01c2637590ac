# aws: what AWS's APIs share: signatures, payload framing, XML and error codes.
gabion_component(gateway_aws LINK common gateway_http metadata_records pugixml::pugixml PkgConfig::xxhash)
