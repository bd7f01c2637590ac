gabion_test(drive_sim sim ALWAYS
  SOURCES bit_flip_test.cc crash_test.cc drive_life.cc mutation_test.cc
  LINK chunkserver_planted)
