# backup: the definitions of backups, and the work that fills their repositories.
gabion_protobuf(backup_records SOURCES backup.proto)

gabion_component(backup
  LINK common backup_records backup_repository gateway_data gateway_objects_records gateway_upkeep job_runner maintenance remotes)
add_subdirectory(restore)
