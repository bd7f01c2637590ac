# jobs: runs long work on the node that holds its lease.
gabion_component(job_runner COLD LINK common gateway_upkeep)
