# iam: who there is. Tenants, users, roles, policies and keys, as every gateway knows them, and how they are changed.
set(generated ${CMAKE_BINARY_DIR}/generated)
add_custom_command(
  OUTPUT ${generated}/gateway/iam/accounts.pb.cc ${generated}/gateway/iam/accounts.pb.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated} gateway/iam/accounts.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS accounts.proto VERBATIM)
add_library(gateway_iam_records STATIC ${generated}/gateway/iam/accounts.pb.cc ${generated}/gateway/iam/accounts.pb.h)
target_include_directories(gateway_iam_records SYSTEM PUBLIC ${generated} ${Protobuf_INCLUDE_DIRS})
target_link_libraries(gateway_iam_records PUBLIC protobuf::libprotobuf-lite)
target_compile_options(gateway_iam_records PRIVATE -w)

gabion_component(gateway_iam
  SOURCES account_keys.cc account_limits.cc account_passwords.cc account_policies.cc account_roles.cc account_tenants.cc account_users.cc
  accounts.cc authority.cc account_secrets.cc
    builtin_policies.cc caller_facts.cc directory.cc key_uses.cc names.cc passwords.cc tenant_view.cc
  LINK common gateway_policy gateway_iam_records metadata_records)
