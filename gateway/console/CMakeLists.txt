# console: the server's side of the web application in web/.
gabion_component(gateway_console COLD
  LINK common gateway_aws gateway_http gateway_iam gateway_iam_api gateway_links gateway_policy Boost::json)
