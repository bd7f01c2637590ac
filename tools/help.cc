#include "tools/help.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <span>

#include "common/text.h"
#include "server/config/config.h"
#include "server/config/values.h"

namespace gabion::tools {
namespace {

struct Group {
  std::string_view title;
  std::string_view names;  // separated by spaces
};

constexpr std::string_view kCommonSettings =
    "listen admin.listen region web.url tls.certificate tls.key storage_class.standard cluster.join cluster.token log.level";

// By the first part of a setting's key.
constexpr Group kSettingGroups[] = {
    {"Options for TLS and proxies", "tls acme trusted_proxies proxy_headers proxy_protocol"},
    {"Options for S3", "s3 domains customer_keys_over_http signature_v2 lifecycle"},
    {"Options for files and sign-in", "disk web openid"},
    {"Options for Swift", "swift keystone"},
    {"Options for a cluster", "cluster"},
    {"Options for the master key", "master_key vault"},
    {"Options for repair and recovery", "background backup replace accept_older_metadata"},
    {"Options for monitoring and events", "admin log audit access_logs usage events"},
    {"Options for tuning", "threads turns memory metadata limits"},
};

constexpr Group kAdminGroups[] = {
    {"Commands to check the cluster", "status health alarm doctor capacity job trace audit clock"},
    {"Commands for nodes and drives", "cluster node drive scrub repair upgrade"},
    {"Commands for people and access", "tenant user group key admin-key policy role ldap oidc mfa session context"},
    {"Commands for buckets and files", "bucket object disk lifecycle edge"},
    {"Commands for space and cost", "class quota limit dedup compression compact usage bill"},
    {"Commands for backups and other servers", "backup remote replication import place"},
    {"Commands for encryption", "kms unseal destroy receipt"},
    {"Commands for internals", "ring range raft orphans"},
};

// Each is shown by its command, and by the commands above that.
constexpr std::string_view kAdminExamples[] = {
    "backup add main /mnt/backup/gabion --passphrase-file passphrase",
    "backup now main --wait",
    "backup restore main --bucket photos --at '2h ago' --to photos-earlier --wait",
    "backup restore main --bucket photos --key 2026/cat.jpg --at '1 day ago' --in-place --wait",
    "backup restore --cluster --from /mnt/backup/gabion --passphrase-file passphrase --dry-run",
    "bucket create photos --key",
    "class set STANDARD_IA 5+1",
    "class set GLACIER_IR --remote far/cold",
    "cluster init --listen 192.0.2.1:9002",
    "disk create team",
    "disk share team --group staff --role editor",
    "disk trash restore team reports/2026/",
    "drive add n1 /mnt/drive7 --wait",
    "drive replace n1/drive3 --with /mnt/drive3",
    "drive drain n1/drive2 --wait",
    "group create staff",
    "group add staff ann",
    "import start old --tenant default --follow",
    "import finish --wait",
    "key create app",
    "node maintenance n2 --for 2h",
    "node drain n4 --wait",
    "policy attach AdministratorAccess --user ann",
    R"(policy put-inline logs --user app '{"Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::logs/*"}]}')",
    "quota set --tenant acme --user ann --bytes 100GiB",
    "remote add old https://minio.example.com:9000 --access-key KEY --secret-key-file secret.txt",
    "replication status photos --wait",
    "scrub start --deep --wait",
    "tenant create acme",
    "user create app",
    "user invite ann",
};

bool has_name(std::string_view names, std::string_view name) { return std::ranges::count(split(names, ' '), name) != 0; }

// What no group names comes last, so that nothing is hidden.
std::string title_of(std::span<const Group> groups, std::string_view name, std::string_view otherwise) {
  const auto found = std::ranges::find_if(groups, [name](const Group& group) { return has_name(group.names, name); });
  return std::string(found == groups.end() ? otherwise : found->title);
}

constexpr std::string_view kOtherOptions = "Options for other tasks";

// CLI11 shows how it parses: its types, its groups of options, and which option needs or excludes which.
class PlainFormatter : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const override {
    std::vector<const CLI::Option*> positionals, flags;
    for (const CLI::Option* option : shown_options(*app)) {
      if (option->get_positional()) positionals.push_back(option);
      if (option->nonpositional()) flags.push_back(option);
    }
    return make_description(app) + make_usage(app, std::move(name)) +
           (positionals.empty() ? "" : make_group("Positionals", true, positionals)) + make_group("Options", false, flags) +
           make_subcommands(app, mode) + "\n" + make_footer(app);
  }

  std::string make_expanded(const CLI::App*) const override { return {}; }

  // CLI11 leaves out the positionals of option groups.
  std::string make_usage(const CLI::App* app, std::string name) const override {
    std::string out = CLI::Formatter::make_usage(app, std::move(name));
    std::erase(out, '\n');
    for (const CLI::App* group : app->get_subcommands([](const CLI::App* each) { return each->get_name().empty(); })) {
      for (const CLI::Option* option : group->get_options()) {
        if (option->get_positional()) out += fmt::format(" {}", make_option_usage(option));
      }
    }
    return out + "\n";
  }

  // CLI11 appends the value that a bare flag stands for, as in --wait{0}.
  std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
    const std::string name = CLI::Formatter::make_option_name(option, is_positional);
    return name.ends_with("{0}") ? name.substr(0, name.rfind('{')) : name;
  }

  std::string make_option_opts(const CLI::Option* option) const override {
    std::string out;
    if (option->get_items_expected_min() > 0) {
      const std::string whole = option->get_type_name(), type = whole.substr(0, whole.find(':'));
      const std::string usual = option->get_default_str();
      if (option->nonpositional() || !usual.empty()) out += " " + (has_name("TEXT INT UINT FLOAT", type) ? "VALUE" : type);
      if (!usual.empty()) out += "=" + usual;
      if (option->get_expected_max() > 1) out += " ...";
      if (option->get_required()) out += " REQUIRED";
    }
    return option->get_envname().empty() ? out : fmt::format("{} (Env:{})", out, option->get_envname());
  }
};

class SettingsFormatter final : public PlainFormatter {
 public:
  std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const override {
    std::string out = make_description(app) + make_usage(app, std::move(name)) + make_positionals(app);
    const auto add = [&](std::string_view title) {
      auto options =
          app->get_options([title](const CLI::Option* one) { return one->nonpositional() && one->get_group() == title; });
      if (!options.empty()) out += make_group(std::string(title), false, std::move(options));
    };
    add(app->get_help_ptr()->get_group());
    if (mode == CLI::AppFormatMode::All) {
      for (const Group& group : kSettingGroups) add(group.title);
      add(kOtherOptions);
    }
    return app->get_footer().empty() ? out : fmt::format("{}\n{}\n", out, app->get_footer());
  }
};

class AdminFormatter final : public PlainFormatter {
 public:
  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode) const override {
    std::string out, others;
    for (const Group& group : kAdminGroups) {
      out += fmt::format("\n{}:\n", group.title);
      for (const std::string_view name : split(group.names, ' ')) out += make_subcommand(app->get_subcommand(std::string(name)));
    }
    for (const CLI::App* command : app->get_subcommands({})) {
      if (title_of(kAdminGroups, command->get_name(), "").empty()) others += make_subcommand(command);
    }
    return others.empty() ? out : fmt::format("{}\nCommands for other tasks:\n{}", out, others);
  }
};

bool inherits_tenant(const CLI::App& command) {
  for (const CLI::App* app = &command; app != nullptr; app = app->get_fallthrough() ? app->get_parent() : nullptr) {
    if (app->get_option_no_throw("--tenant") != nullptr) return app != &command;
  }
  return false;
}

// Replaces the footer of `gabion admin`, which every command has inherited.
void describe_commands(CLI::App& parent, const std::string& path, const std::string& inherited) {
  for (CLI::App* command : parent.get_subcommands([](CLI::App* each) { return !each->get_name().empty(); })) {
    const std::string words = path + command->get_name() + " ";
    std::string footer;
    for (const std::string_view example : kAdminExamples) {
      if (example.starts_with(words)) footer += fmt::format("{}\n  gabion admin {}", footer.empty() ? "Examples:" : "", example);
    }
    if (const std::string own = command->get_footer(); own != inherited) footer += (footer.empty() ? "" : "\n") + own;
    if (inherits_tenant(*command)) footer += fmt::format("{}For another tenant, add --tenant NAME.", footer.empty() ? "" : "\n");
    command->footer(footer);
    describe_commands(*command, words, inherited);
  }
}

}  // namespace

std::vector<const CLI::Option*> shown_options(const CLI::App& command) {
  std::vector<const CLI::Option*> options = command.get_options();
  for (const CLI::App* group : command.get_subcommands([](const CLI::App* each) { return each->get_name().empty(); })) {
    for (const CLI::Option* option : group->get_options()) {
      if (option != group->get_help_ptr()) options.push_back(option);
    }
  }
  std::erase_if(options, [](const CLI::Option* option) { return option->get_group().empty(); });
  return options;
}

void use_plain_help(CLI::App& program) { program.formatter(std::make_shared<PlainFormatter>()); }

void group_setting_flags(CLI::App& command) {
  command.set_help_all_flag("--help-all", "Print all options, by task, and exit");
  command.formatter(std::make_shared<SettingsFormatter>());
  for (const serve::Option& setting : serve::options()) {
    if (setting.flag.empty()) continue;
    CLI::Option* const flag = command.get_option(std::string(setting.flag));
    std::string usual = serve::value_text(serve::Config(), setting);
    std::erase_if(usual, [](char c) { return c == '"' || c == '[' || c == ']'; });
    if (!usual.empty()) flag->description(fmt::format("{} (default: {})", setting.help, usual));
    if (has_name(kCommonSettings, setting.key)) continue;
    flag->group(title_of(kSettingGroups, setting.key.substr(0, setting.key.find('.')), kOtherOptions));
  }
}

void group_admin_commands(CLI::App& admin) {
  admin.formatter(std::make_shared<AdminFormatter>());
  describe_commands(admin, "", admin.get_footer());
}

}  // namespace gabion::tools
