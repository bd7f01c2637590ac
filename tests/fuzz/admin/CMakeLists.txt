gabion_fuzz(fuzz_admin_api SOURCES fuzz_admin_api.cc LINK serve_admin)
gabion_fuzz(fuzz_traffic SOURCES fuzz_traffic.cc LINK serve_admin)
gabion_fuzz(fuzz_edge_settings SOURCES fuzz_edge_settings.cc LINK serve_admin)
