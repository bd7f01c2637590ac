gabion_test(restore_sim_test sim SOURCES restore_sim_test.cc site.cc LINK backup_restore metadata metadata_remote)
