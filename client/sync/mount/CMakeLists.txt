# Files on demand, on Linux. libfuse3 is loaded at run time, so only its headers are needed here.
gabion_component(sync_mount LINK sync_platform sync_remote sync_state)
