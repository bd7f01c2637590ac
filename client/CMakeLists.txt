# client: code that talks to a server through its public APIs. It links nothing of the server.
gabion_component(client_s3 FOLDERS s3 ALONE s3/signer.cc LINK common)  # the sync client links only the signer
add_subdirectory(sync)
