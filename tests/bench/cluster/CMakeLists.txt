gabion_bench(delay_line SOURCES delay_line.cc)
