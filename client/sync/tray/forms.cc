#include "client/sync/tray/forms.h"

#include <algorithm>
#include <utility>

#include "client/sync/tray/summary.h"
#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

#ifdef _WIN32
constexpr bool kHasOnDemand = false;
#else
constexpr bool kHasOnDemand = true;
#endif
constexpr std::size_t kPathsInCommand = 20;  // Windows limits the length of a command line

std::string limit_text(std::uint64_t bytes_per_second) {
  return bytes_per_second == 0 ? "" : fmt::format("{}", static_cast<double>(bytes_per_second) / 1e6);
}

// A number alone means megabytes. Whatever has a unit is left to the client.
std::string limit_setting(std::string typed) {
  std::erase(typed, ' ');
  if (typed.empty()) return "off";
  return typed.find_first_not_of("0123456789.,") == std::string::npos ? typed + "MB" : typed;
}

// In two lines, which are easier to compare.
std::string fingerprint_text(std::string fingerprint) {
  if (!fingerprint.empty()) fingerprint[fingerprint.size() / 2] = '\n';
  return fingerprint;
}

std::string subfolders_label() { return tr("Choose subfolders…", "选择子文件夹…"); }
std::string on_demand_label() { return tr("Download files only when they are opened", "仅在打开文件时下载"); }

}  // namespace

Forms::Forms(FormView& view, const SyncState& state, CommandDone report)
    : view_(view), state_(state), report_(std::move(report)) {}

void Forms::present(Form form) {
  ++presented_;
  view_.present(std::move(form));
}

void Forms::submit(const Form& form, std::vector<Words> commands, const std::string& input, std::function<void()> done) {
  if (commands.empty()) return done ? done() : report_({});
  Words first = std::move(commands.front());
  commands.erase(commands.begin());
  run_client(std::move(first), input, [this, form, commands, done = std::move(done)](const CommandResult& result) {
    if (result.error.empty()) return submit(form, commands, "", done);
    Form again = form;
    again.error = one_line(result.error);
    present(std::move(again));
  });
}

void Forms::manage(const std::string& path) {
  const auto found = std::ranges::find(state_.folders, path, &FolderState::path);
  if (found == state_.folders.end()) return;
  const FolderState& folder = *found;
  Form form{one_line(folder.label), short_path(path) + "\n" + message_of(folder)};
  const auto offer = [&](std::string label, char key, std::function<void()> action) {
    form.buttons.push_back({std::move(label), key, [action = std::move(action)](const Form&) { action(); }});
  };
  const auto offer_command = [&](std::string label, char key, const Words& command) {
    form.buttons.push_back({std::move(label), key, [this, command](const Form& shown) { submit(shown, {command}); }});
  };
  if (folder.obstacle == Obstacle::signed_out) offer(tr("Sign in again…", "重新登录…"), 'I', [this] { sign_in_again(); });
  if (folder.obstacle == Obstacle::certificate) {
    const auto again = [this] { retry(); };
    offer(tr("View the certificate…", "查看证书…"), 'V', [this, folder, again] { offer_trust(folder.server(), again, again); });
  }
  if (folder.obstacle == Obstacle::none) {
    offer(subfolders_label(), 'S', [this, path] {
      choose_subfolders(path, std::nullopt, [this, path](Words command) {
        command.insert(command.begin(), {"select", path});
        run_client(std::move(command), "", report_);
      });
    });
  }
  if (kHasOnDemand && folder.missing_bytes > 0 && !folder.is_on_demand)
    offer_command(on_demand_label(), 'D', {"add", "--on-demand", "--", path, folder.url});
  if (folder.state == "paused") {
    offer_command(tr("Resume this folder", "继续同步此文件夹"), 'U', {"resume", "--", path});
  } else {
    offer_command(tr("Pause this folder", "暂停此文件夹"), 'P', {"pause", "--", path});
  }
  offer(tr("Remove this folder…", "移除此文件夹…"), 'R', [this, folder] { confirm_removal(folder); });
  present(std::move(form));
}

void Forms::confirm_removal(const FolderState& folder) {
  std::string kept =
      folder.is_on_demand
          ? tr("Pinned files and changes that are not uploaded stay on this computer. Nothing is deleted on the server.",
               "已保留的文件和尚未上传的更改仍在本机。服务器上的文件不会被删除。")
          : tr("Its files stay on this computer, and nothing is deleted on the server.",
               "其中的文件仍在本机，服务器上的文件也不会被删除。");
  if (const std::string unsent = unsent_warning(folder); !unsent.empty()) kept += "\n\n" + unsent;
  const auto remove = [this, path = folder.path](const Form& form) {
    run_client({"remove", "--", path}, "", [this, again = form](const CommandResult& result) mutable {
      again.error = one_line(result.error);
      if (!result.error.empty()) return present(again);
      report_({});
      // The output may name changes that are lost.
      present({.title = tr("The folder was removed", "文件夹已移除"),
               .text = one_line(result.output.substr(0, result.output.find_last_not_of("\r\n") + 1)),
               .buttons = {{tr("OK", "确定"), 'O', [](const Form&) {}}}});
    });
  };
  present({.title = tr("Remove the folder?", "移除文件夹？"),
           .text = tr("{} will no longer be synced with {}. {}", "{} 将不再与 {} 同步。{}", short_path(folder.path),
                      one_line(folder.label), kept),
           .buttons = {{tr("Stop syncing it", "停止同步"), 'Y', remove}}});
}

void Forms::choose_subfolders(const std::string& target, std::optional<std::uint64_t> room, const TakeOptions& chosen) {
  present({tr("Reading the folders", "正在读取文件夹"), tr("This takes a while for a large disk.", "网盘较大时需要一些时间。")});
  run_client({"subfolders", "--json", "--", target}, "", [this, room, chosen, waiting = presented_](const CommandResult& result) {
    if (!view_.is_open() || waiting != presented_) return;
    Form form{.title = tr("Choose subfolders", "选择子文件夹"),
              .text = tr("A folder that is not selected stays on the server. Its files are removed from this computer, except "
                         "those with changes that are not uploaded.",
                         "未选中的文件夹只保留在服务器上。其中的文件会从本机移除，但含有未上传更改的文件除外。"),
              .selection = parse_subfolders(result.output),
              .error = one_line(result.error)};
    if (room) form.selection.room = room;
    if (!form.selection.subfolders.empty()) {
      form.buttons = {{tr("Apply", "应用"), 'A', [chosen](const Form& filled) { chosen(filled.selection.options()); }}};
    } else {
      form.text = result.error.empty() ? tr("There are no subfolders.", "没有子文件夹。") : "";
    }
    present(std::move(form));
  });
}

void Forms::make_fit(const DiskChoice& disk, const Fit& fit, const TakeOptions& add) {
  if (fit.fits) return add({});
  Form form{tr("The disk does not fit", "本机空间不足"),
            tr("{} needs {}, and this computer has room for {}. Nothing has been downloaded yet.",
               "{} 需要 {}，而本机只有 {} 可用。目前尚未下载任何文件。", one_line(disk.label), size_text(fit.needed_bytes),
               size_text(fit.room))};
  form.buttons.push_back({subfolders_label(), 'S',
                          [this, url = disk.url, room = fit.room, add](const Form&) { choose_subfolders(url, room, add); }});
  if (kHasOnDemand) form.buttons.push_back({on_demand_label(), 'D', [add](const Form&) { add({"--on-demand"}); }});
  form.buttons.push_back({tr("Sync as much as fits", "同步能容纳的部分"), 'M', [add](const Form&) { add({}); }});
  present(std::move(form));
}

void Forms::limit_bandwidth() {
  const auto apply = [this](const Form& form) {
    submit(form, {{"config", "--", "upload-limit", limit_setting(form.fields[0].value)},
                  {"config", "--", "download-limit", limit_setting(form.fields[1].value)}});
  };
  present({.title = tr("Limit bandwidth", "限制带宽"),
           .text = tr("A limit applies to all folders together. Leave a field empty for no limit.",
                      "限速对所有文件夹合计生效。留空表示不限速。"),
           .fields = {{tr("Upload (MB/s)", "上传 (MB/s)"), limit_text(state_.upload_limit)},
                      {tr("Download (MB/s)", "下载 (MB/s)"), limit_text(state_.download_limit)}},
           .buttons = {{tr("Apply", "应用"), 'A', apply}}});
}

void Forms::retry() const { run_client({"retry"}, "", report_); }

void Forms::sign_in_again() {
  const auto folder = std::ranges::find(state_.folders, Obstacle::signed_out, &FolderState::obstacle);
  if (folder == state_.folders.end()) return;
  const auto sign_in = [this, server = folder->server()](Form form) {
    std::string password = std::exchange(form.fields[1].value, "");
    std::erase_if(password, [](char c) { return c == '\n' || c == '\r'; });  // pasted with it
    const std::string input = password + "\n" + std::exchange(form.fields[2].value, "") + "\n";
    if (!form.fields[0].value.empty()) return submit(form, {{"login", "--user=" + form.fields[0].value, "--", server}}, input);
    form.error = tr("Enter your user name.", "请输入用户名。");
    present(std::move(form));
  };
  present({.title = tr("Sign in again", "重新登录"),
           .text = tr("{} no longer accepts this computer's key. Your folders continue where they stopped.",
                      "{} 不再接受本机的密钥。登录后，文件夹将从中断处继续同步。", one_line(folder->server())),
           .fields = {{tr("User", "用户名"), folder->user},
                      {tr("Password", "密码"), "", true},
                      {tr("Code, if you use one", "验证码（如已启用）")}},
           .buttons = {{tr("Sign in", "登录"), 'I', sign_in}}});
}

void Forms::upload_all() {
  const std::vector<std::string> paths = withheld_paths(state_);
  std::vector<Words> commands;
  for (const std::string& path : paths) {
    if (std::ranges::any_of(paths, [&](const std::string& other) { return is_inside(path, other); })) continue;
    if (commands.empty() || commands.back().size() >= kPathsInCommand) commands.push_back({"include", "--"});
    commands.back().push_back(path);
  }
  if (commands.empty()) return;
  present({.title = tr("Upload all listed items?", "上传列出的所有项目？"),
           .text = tr("The {} listed items are uploaded where they are now. Everybody who can read those folders will see them.",
                      "列出的 {} 项将上传到当前位置。能够读取这些文件夹的人都会看到它们。", paths.size()),
           .buttons = {{tr("Upload them", "上传"), 'U', [this, commands](const Form& form) { submit(form, commands); }}}});
}

void Forms::offer_trust(const std::string& server, const std::function<void()>& trusted, const std::function<void()>& otherwise) {
  run_client({"trust", "--json", "--", server}, "", [this, trusted, otherwise](const CommandResult& result) {
    const UntrustedCertificate certificate = parse_certificate(result.output);
    if (certificate.fingerprint.empty()) return otherwise();
    const auto trust = [this, certificate, trusted](const Form& form) {
      submit(form, {{"trust", "--fingerprint=" + certificate.fingerprint, "--", certificate.server}}, "", trusted);
    };
    present({.title = tr("Trust this certificate?", "信任此证书？"),
             .text = tr("This computer does not know who issued the certificate of {}.\n\n{}\nSHA-256 fingerprint:\n{}\n\n"
                        "Trust it only if the server's operator gives you the same fingerprint. Otherwise somebody else could "
                        "receive your password and your files.",
                        "本机无法确认 {} 的证书由谁签发。\n\n{}\nSHA-256 指纹：\n{}\n\n"
                        "只有当服务器的运维人员提供的指纹与此相同时才可信任，否则他人可能获得您的密码和文件。",
                        one_line(certificate.server), one_line(certificate.subject), fingerprint_text(certificate.fingerprint)),
             .buttons = {{tr("Trust it for this server", "对此服务器信任"), 'T', trust}}});
  });
}

}  // namespace gabion::sync::tray
