# backup: `gabion backup`, which reads a backup repository without a cluster.
gabion_component(backup_tool COLD LINK admin backup_repository common CLI11::CLI11 Boost::json)
