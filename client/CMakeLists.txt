# client: code that talks to a server through its public APIs. It links nothing of the server.
gabion_component(client_s3 FOLDERS s3 LINK common)
add_subdirectory(sync)
