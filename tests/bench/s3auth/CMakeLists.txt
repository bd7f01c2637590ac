# What hashing and authentication cost on this machine.
gabion_bench(s3auth_bench SOURCES s3auth_bench.cc LINK gateway)
