# The synced folder on Linux, and the rules for what is left out of a sync.
gabion_component(sync_platform LINK sync_base)
