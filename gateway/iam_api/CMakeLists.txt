# iam_api: AWS's query APIs of IAM and STS, sessions, and the identity providers that vouch for people.
gabion_protobuf(iam_session_records SOURCES session.proto)

gabion_component(gateway_iam_api
  LINK common net curl_transport gateway_http gateway_iam gateway_ldap gateway_policy gateway_audit gateway_aws
  iam_session_records Boost::json)
