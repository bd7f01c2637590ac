# What the data path costs without network, hashes and disks.
gabion_bench(data_bench SOURCES data_bench.cc LINK gateway)
