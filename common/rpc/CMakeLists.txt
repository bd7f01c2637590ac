# rpc: calls between nodes over any ByteStream.
gabion_component(rpc LINK common net pki)
