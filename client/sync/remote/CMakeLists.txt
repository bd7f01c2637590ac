# remote: the server's side of a sync, on libcurl. Its public headers are account.h, server.h, session.h and traffic.h.
find_package(CURL 7.88 REQUIRED)
gabion_component(sync_remote LINK sync_base client_s3 Boost::json CURL::libcurl pugixml::pugixml)
