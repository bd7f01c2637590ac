# api: AWS's query APIs of IAM and STS, sessions, and the identity providers that vouch for people.
gabion_protobuf(iam_session_records SOURCES session.proto)

gabion_component(gateway_iam_api
  SOURCES
    access_keys.cc account.cc account_details.cc actions.cc answers.cc assume_role.cc audited_call.cc authorize.cc call.cc
    devices.cc errors.cc facts.cc granting.cc groups.cc holder_policies.cc holders.cc identity_providers.cc
    managed_policies.cc own_sessions.cc parameters.cc passwords.cc policy_answers.cc policy_versions.cc providers.cc query_api.cc roles.cc
    second_factor.cc session_token.cc sessions.cc simulate.cc tags.cc totp.cc users.cc web_fetch.cc web_identity.cc
    web_token.cc
  LINK common net gateway_http gateway_iam gateway_policy gateway_s3 gateway_s3_auth iam_session_records Boost::json)
