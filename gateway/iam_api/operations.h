// Every action that is supported, by the part that it is about. Each writes what belongs inside its <...Result> and returns, or
// returns an error; authentication and authorisation come before (query_api.h).
#pragma once

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

// users.cc
task<ApiResult<>> create_user(const Backend& backend, Call& call);
task<ApiResult<>> get_user(const Backend& backend, Call& call);
task<ApiResult<>> list_users(const Backend& backend, Call& call);
task<ApiResult<>> update_display_name(const Backend& backend, Call& call);
task<ApiResult<>> update_user(const Backend& backend, Call& call);
task<ApiResult<>> delete_user(const Backend& backend, Call& call);

// access_keys.cc
task<ApiResult<>> create_access_key(const Backend& backend, Call& call);
task<ApiResult<>> list_access_keys(const Backend& backend, Call& call);
task<ApiResult<>> update_access_key(const Backend& backend, Call& call);
task<ApiResult<>> delete_access_key(const Backend& backend, Call& call);
task<ApiResult<>> get_access_key_last_used(const Backend& backend, Call& call);

// groups.cc
task<ApiResult<>> create_group(const Backend& backend, Call& call);
task<ApiResult<>> get_group(const Backend& backend, Call& call);
task<ApiResult<>> list_groups(const Backend& backend, Call& call);
task<ApiResult<>> list_groups_for_user(const Backend& backend, Call& call);
task<ApiResult<>> update_group(const Backend& backend, Call& call);
task<ApiResult<>> delete_group(const Backend& backend, Call& call);
task<ApiResult<>> add_user_to_group(const Backend& backend, Call& call);
task<ApiResult<>> remove_user_from_group(const Backend& backend, Call& call);

// roles.cc
task<ApiResult<>> create_role(const Backend& backend, Call& call);
task<ApiResult<>> get_role(const Backend& backend, Call& call);
task<ApiResult<>> list_roles(const Backend& backend, Call& call);
task<ApiResult<>> update_role(const Backend& backend, Call& call);
task<ApiResult<>> update_role_description(const Backend& backend, Call& call);
task<ApiResult<>> update_assume_role_policy(const Backend& backend, Call& call);
task<ApiResult<>> delete_role(const Backend& backend, Call& call);

// managed_policies.cc
task<ApiResult<>> create_policy(const Backend& backend, Call& call);
task<ApiResult<>> get_policy(const Backend& backend, Call& call);
task<ApiResult<>> list_policies(const Backend& backend, Call& call);
task<ApiResult<>> delete_policy(const Backend& backend, Call& call);
task<ApiResult<>> list_entities_for_policy(const Backend& backend, Call& call);

// policy_versions.cc
task<ApiResult<>> create_policy_version(const Backend& backend, Call& call);
task<ApiResult<>> get_policy_version(const Backend& backend, Call& call);
task<ApiResult<>> list_policy_versions(const Backend& backend, Call& call);
task<ApiResult<>> set_default_policy_version(const Backend& backend, Call& call);
task<ApiResult<>> delete_policy_version(const Backend& backend, Call& call);

// holder_policies.cc: what a user, group or role has. Which one, the request says.
task<ApiResult<>> put_inline_policy(const Backend& backend, Call& call);
task<ApiResult<>> get_inline_policy(const Backend& backend, Call& call);
task<ApiResult<>> list_inline_policies(const Backend& backend, Call& call);
task<ApiResult<>> delete_inline_policy(const Backend& backend, Call& call);
task<ApiResult<>> attach_policy(const Backend& backend, Call& call);
task<ApiResult<>> detach_policy(const Backend& backend, Call& call);
task<ApiResult<>> list_attached_policies(const Backend& backend, Call& call);
task<ApiResult<>> put_boundary(const Backend& backend, Call& call);
task<ApiResult<>> delete_boundary(const Backend& backend, Call& call);

// tags.cc: of a user, role or policy
task<ApiResult<>> tag_entity(const Backend& backend, Call& call);
task<ApiResult<>> untag_entity(const Backend& backend, Call& call);
task<ApiResult<>> list_tags(const Backend& backend, Call& call);

// devices.cc
task<ApiResult<>> create_virtual_mfa_device(const Backend& backend, Call& call);
task<ApiResult<>> enable_mfa_device(const Backend& backend, Call& call);
task<ApiResult<>> resync_mfa_device(const Backend& backend, Call& call);
task<ApiResult<>> deactivate_mfa_device(const Backend& backend, Call& call);
task<ApiResult<>> delete_virtual_mfa_device(const Backend& backend, Call& call);
task<ApiResult<>> list_mfa_devices(const Backend& backend, Call& call);
task<ApiResult<>> list_virtual_mfa_devices(const Backend& backend, Call& call);

// providers.cc
task<ApiResult<>> create_open_id_connect_provider(const Backend& backend, Call& call);
task<ApiResult<>> get_open_id_connect_provider(const Backend& backend, Call& call);
task<ApiResult<>> list_open_id_connect_providers(const Backend& backend, Call& call);
task<ApiResult<>> add_client_id(const Backend& backend, Call& call);
task<ApiResult<>> remove_client_id(const Backend& backend, Call& call);
task<ApiResult<>> update_thumbprints(const Backend& backend, Call& call);
task<ApiResult<>> delete_open_id_connect_provider(const Backend& backend, Call& call);

// account.cc, account_details.cc
task<ApiResult<>> get_account_authorization_details(const Backend& backend, Call& call);
task<ApiResult<>> get_account_summary(const Backend& backend, Call& call);
task<ApiResult<>> list_account_aliases(const Backend& backend, Call& call);
// What no user or role has here, asked for by tools before they delete one.
task<ApiResult<>> list_ssh_public_keys(const Backend& backend, Call& call);
task<ApiResult<>> list_signing_certificates(const Backend& backend, Call& call);
task<ApiResult<>> list_service_specific_credentials(const Backend& backend, Call& call);
task<ApiResult<>> list_instance_profiles_for_role(const Backend& backend, Call& call);

// passwords.cc
task<ApiResult<>> create_login_profile(const Backend& backend, Call& call);
task<ApiResult<>> get_login_profile(const Backend& backend, Call& call);
task<ApiResult<>> update_login_profile(const Backend& backend, Call& call);
task<ApiResult<>> delete_login_profile(const Backend& backend, Call& call);
task<ApiResult<>> change_password(const Backend& backend, Call& call);
task<ApiResult<>> get_account_password_policy(const Backend& backend, Call& call);
task<ApiResult<>> update_account_password_policy(const Backend& backend, Call& call);
task<ApiResult<>> delete_account_password_policy(const Backend& backend, Call& call);

// simulate.cc
task<ApiResult<>> simulate_principal_policy(const Backend& backend, Call& call);
task<ApiResult<>> simulate_custom_policy(const Backend& backend, Call& call);

// assume_role.cc, web_identity.cc, own_sessions.cc
task<ApiResult<>> assume_role(const Backend& backend, Call& call);
task<ApiResult<>> assume_role_with_web_identity(const Backend& backend, Call& call);
task<ApiResult<>> get_session_token(const Backend& backend, Call& call);
// AssumeRole without a role.
task<ApiResult<>> get_own_session(const Backend& backend, Call& call);
task<ApiResult<>> get_federation_token(const Backend& backend, Call& call);
task<ApiResult<>> get_caller_identity(const Backend& backend, Call& call);

}  // namespace gabion::gateway::iam::api
