# console: a small site for the people of a tenant.
gabion_component(gateway_console
  LINK common gateway_http gateway_iam gateway_iam_api gateway_policy gateway_usage metadata_records)
