# limits: quotas, rates, and turns that tenants share fairly.
gabion_component(gateway_limits LINK common gateway_iam metadata_records)
