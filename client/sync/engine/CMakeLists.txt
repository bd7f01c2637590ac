gabion_component(sync_engine LINK sync_base)
