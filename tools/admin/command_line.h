// How files other than command.cc add commands to `gabion admin`. They see CLI11, and nothing else does.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>

#include "tools/admin/backups.h"
#include "tools/admin/session.h"

namespace gabion::admin {

// Adds a verb to a noun. The command runs once everything on the command line was understood.
using AddVerb = std::function<CLI::App*(CLI::App* noun, const char* name, const char* help, std::function<int(Session&)>)>;

// For Option::transform(): values as people type them (common/typed.h) become plain numbers, or one of the words.
CLI::Validator typed_seconds();
CLI::Validator typed_days();
CLI::Validator typed_size();
CLI::Validator typed_count();
CLI::Validator typed_word(std::vector<std::string> words);

// bucket, object, trace.
void add_inspection_commands(CLI::App& app, const AddVerb& verb);
// clock. `yes` is the option of the session.
void add_clock_commands(CLI::App& app, bool& yes, const AddVerb& verb);
// class set, which is returned; and the verbs of remote classes.
CLI::App* add_class_set_command(CLI::App& noun, const AddVerb& verb);
void add_tier_commands(CLI::App& noun, const AddVerb& verb);
// compact.
void add_compact_command(CLI::App& app, const AddVerb& verb);
// doctor.
void add_doctor_command(CLI::App& app, std::vector<std::string> checks, const AddVerb& verb);
// context. Its commands need no server. `target` lives as long as they do.
struct TargetWish;
void add_context_commands(CLI::App& app, const TargetWish& target, const AddVerb& verb);
// user, group, role, key, policy.
void add_account_commands(CLI::App& app, Options& options, const AddVerb& verb);
// admin-key.
void add_admin_key_commands(CLI::App& app, const AddVerb& verb);
// ldap.
void add_ldap_commands(CLI::App& app, Options& options, const AddVerb& verb);
// mfa, oidc, session.
void add_query_commands(CLI::App& app, Options& options, const AddVerb& verb);
// kms, destroy, receipt.
void add_key_commands(CLI::App& app, Options& options, const AddVerb& verb);
// disk.
void add_disk_commands(CLI::App& app, const AddVerb& verb);
// alarm.
void add_alarm_commands(CLI::App& app, const AddVerb& verb);
// edge.
void add_edge_commands(CLI::App& app, const AddVerb& verb);
// import.
void add_import_commands(CLI::App& app, Options& options, const AddVerb& verb);
// remote, replication.
void add_place_commands(CLI::App& app, Options& options, const AddVerb& verb);
void add_replication_commands(CLI::App& app, Options& options, const AddVerb& verb);
// backup.
void add_backup_commands(CLI::App& app, Options& options, const AddVerb& verb);
// upgrade.
void add_upgrade_commands(CLI::App& app, Options& options, const AddVerb& verb);
// For a command that destroys. Gives --backups.
CLI::Option* add_backups_flags(CLI::App& command, BackupsWish& wish);

}  // namespace gabion::admin
