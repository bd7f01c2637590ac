# What calls between two nodes cost over TLS on loopback.
gabion_bench(rpc_bench SOURCES rpc_bench.cc LINK net)
