gabion_bench(sync_folder_bench SOURCES folder_bench.cc LINK sync)
