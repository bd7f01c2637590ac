gabion_fuzz(fuzz_admin_api SOURCES fuzz_admin_api.cc LINK serve)
gabion_fuzz(fuzz_traffic SOURCES fuzz_traffic.cc LINK serve)
gabion_fuzz(fuzz_edge_settings SOURCES fuzz_edge_settings.cc LINK serve)
gabion_fuzz(fuzz_minio_admin SOURCES fuzz_minio_admin.cc LINK serve)
