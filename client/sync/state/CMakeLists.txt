pkg_check_modules(sqlite REQUIRED IMPORTED_TARGET sqlite3)
gabion_component(sync_state LINK sync_base PkgConfig::sqlite)
