# client: code that talks to a server through its public APIs. It links nothing of the server.
# The sync client uses only the signer.
gabion_component(client_s3 FOLDERS s3 ALONE s3/signer.cc LINK net pugixml::pugixml)
add_subdirectory(sync)
