# The synced folder, the rules for what is left out of a sync, and the operating system. cmake/windows builds windows/.
gabion_component(sync_platform FOLDERS . linux LINK sync_base)
