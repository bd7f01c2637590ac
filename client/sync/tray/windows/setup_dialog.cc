#include "client/sync/tray/windows/setup_dialog.h"

#include <shlobj.h>
#include <array>
#include "client/sync/platform/system.h"
#include "client/sync/tray/commands.h"
#include "client/sync/tray/summary.h"
#include "client/sync/tray/texts.h"
#include "common/text.h"

namespace gabion::sync::tray {

SetupDialog::SetupDialog(Forms& forms, std::function<void()> added)
    : Dialog(IDD_SETUP, tr("Set up Gabion Sync (preview)", "设置 Gabion 同步（预览版）")),
      forms_(forms),
      added_(std::move(added)) {
  set_text(IDC_SERVER_LABEL, tr("&Server", "服务器(&S)"));
  set_text(IDC_USER_LABEL, tr("&User", "用户名(&U)"));
  set_text(IDC_PASSWORD_LABEL, tr("&Password", "密码(&P)"));
  set_text(IDC_CODE_LABEL, tr("&Code", "验证码(&C)"));
  set_text(IDC_TENANT_LABEL, tr("&Tenant", "租户(&T)"));
  set_text(IDC_DISK_LABEL, tr("&Disk", "网盘(&D)"));
  set_text(IDC_FOLDER_LABEL, tr("&Folder", "文件夹(&F)"));
  set_text(IDC_BROWSE, tr("&Browse…", "浏览(&B)…"));
  set_text(IDC_BACK, tr("Use &another account", "使用其他账户(&A)"));
  send(IDC_SERVER, EM_SETCUEBANNER, TRUE, L"https://files.example.com");
  send(IDC_CODE, EM_SETCUEBANNER, TRUE, wide(tr("For two-factor authentication", "启用两步验证时填写")).c_str());
  send(IDC_TENANT, EM_SETCUEBANNER, TRUE, wide(tr("If your administrator gave you one", "管理员提供时填写")).c_str());
}

void SetupDialog::present(const SyncState& state) {
  const bool starts_over = !is_visible() && !is_busy_;
  raise();
  if (!starts_over) return;
  is_first_folder_ = state.folders.empty();
  set_text(IDC_SERVER, state.server);
  set_text(IDC_USER, state.user);
  set_text(IDC_FOLDER, "");
  show_page(Page::sign_in);
  if (!state.server.empty()) submit({"disks", "--json", "--", state.server}, "", [this](const auto& json) { offer_disks(json); });
}

void SetupDialog::on_command(int control, int event) {
  if (control == IDCANCEL) set_text(IDC_PASSWORD, "");
  if (is_busy_) return;
  if (control == IDOK) page_ == Page::sign_in ? sign_in() : add_folder();
  if (control == IDC_BACK) show_page(Page::sign_in);
  if (control == IDC_BROWSE) browse();
  if (control == IDC_DISK && event == CBN_SELCHANGE) suggest_folder();
}

void SetupDialog::show_page(Page page) {
  page_ = page;
  for (int control = IDC_SERVER_LABEL; control <= IDC_BACK; ++control)
    set_shown(control, (control <= IDC_TENANT) == (page == Page::sign_in));
  set_text(IDC_ERROR, "");
  if (page == Page::sign_in) {
    set_text(IDC_HEADLINE, tr("Sign in", "登录"));
    set_text(IDC_EXPLANATION, tr("This computer gets a key of its own, which you can revoke. Your password is not stored.",
                                 "本机将获得一个可随时撤销的专用密钥。您的密码不会被保存。"));
    set_text(IDOK, tr("Sign &in", "登录(&I)"));
  } else {
    set_text(IDC_HEADLINE, tr("Choose a disk and a folder", "选择网盘和文件夹"));
    set_text(IDC_EXPLANATION, tr("The folder and the disk are kept the same. Files that are already in the folder are uploaded.",
                                 "文件夹与网盘的内容将保持一致。文件夹中已有的文件会被上传。"));
    set_text(IDOK, tr("Start s&yncing", "开始同步(&Y)"));
  }
  focus(item(page == Page::sign_in ? IDC_SERVER : IDC_FOLDER));
}

std::string SetupDialog::typed_in(int control) const { return std::string(trim(text_of(control))); }

const DiskChoice* SetupDialog::chosen_disk() const {
  const LRESULT index = send(IDC_DISK, CB_GETCURSEL);
  return index < 0 ? nullptr : &disks_.at(index);
}

void SetupDialog::submit(std::vector<std::string> arguments, const std::string& input, TakeText done, TakeText failed) {
  is_busy_ = true;
  HWND focused = GetFocus();
  EnableWindow(item(IDOK), FALSE);
  set_text(IDC_ERROR, "");
  run_client(std::move(arguments), input,
             [this, focused, done = std::move(done), failed = std::move(failed)](const CommandResult& result) {
               is_busy_ = false;
               EnableWindow(item(IDOK), TRUE);
               if (focused == item(IDOK)) focus(focused);
               if (failed && !result.error.empty()) return failed(result.error);
               set_text(IDC_ERROR, one_line(result.error));
               if (result.error.empty()) done(result.output);
             });
}

void SetupDialog::sign_in() {
  for (const int required : {IDC_SERVER, IDC_USER, IDC_PASSWORD}) {
    if (!typed_in(required).empty()) continue;
    focus(item(required));
    return set_text(IDC_ERROR, tr("Enter the server, your user name and your password.", "请输入服务器、用户名和密码。"));
  }
  std::vector<std::string> arguments{"login", "--json", "--user=" + typed_in(IDC_USER)};
  if (!typed_in(IDC_TENANT).empty()) arguments.push_back("--tenant=" + typed_in(IDC_TENANT));
  arguments.insert(arguments.end(), {"--", typed_in(IDC_SERVER)});
  const auto signed_in = [this](const std::string& json) {
    for (const int secret : {IDC_PASSWORD, IDC_CODE}) set_text(secret, "");
    offer_disks(json);
  };
  submit(std::move(arguments), text_of(IDC_PASSWORD) + "\n" + typed_in(IDC_CODE) + "\n", signed_in,
         [this](const std::string& error) {
           forms_.offer_trust(
               typed_in(IDC_SERVER), [this] { sign_in(); }, [this, error] { set_text(IDC_ERROR, one_line(error)); });
         });
}

void SetupDialog::offer_disks(const std::string& json) {
  send(IDC_DISK, CB_RESETCONTENT);
  disks_ = parse_disks(json);
  for (const DiskChoice& disk : disks_) send(IDC_DISK, CB_ADDSTRING, 0, wide(label_of(disk)).c_str());
  send(IDC_DISK, CB_SETCURSEL, 0);
  suggest_folder();
  show_page(Page::folder);
  if (disks_.empty()) add_folder();  // says why it cannot
}

void SetupDialog::suggest_folder() {
  const DiskChoice* disk = chosen_disk();
  const std::string typed = typed_in(IDC_FOLDER);
  if (disk == nullptr || (!typed.empty() && typed != suggestion_)) return;
  const auto exists = [](const std::string& name) { return path_exists(home_directory() + "/" + name); };
  const std::string name = is_first_folder_ && disk == disks_.data() ? "Gabion" : folder_name_for(*disk, exists);
  suggestion_ = short_path(home_directory() + "/" + name);
  set_text(IDC_FOLDER, suggestion_);
}

void SetupDialog::browse() {
  BROWSEINFOW request{};
  request.hwndOwner = window();
  request.ulFlags = BIF_RETURNONLYFSDIRS | BIF_NEWDIALOGSTYLE;
  ITEMIDLIST* const chosen = SHBrowseForFolderW(&request);
  std::array<wchar_t, MAX_PATH> path{};
  if (chosen != nullptr && SHGetPathFromIDListW(chosen, path.data())) set_text(IDC_FOLDER, narrow(path.data()));
  CoTaskMemFree(chosen);
}

void SetupDialog::add_folder() {
  if (chosen_disk() == nullptr) {
    return set_text(IDC_ERROR, tr("This account has no disk. Create one in the web application, or ask your administrator.",
                                  "此账户没有网盘。请在网页中创建，或联系管理员。"));
  }
  std::string folder = typed_in(IDC_FOLDER);
  std::erase(folder, '"');  // Explorer's "Copy as path" adds them
  if (folder.empty()) return set_text(IDC_ERROR, tr("Choose a folder.", "请选择文件夹。"));
  const DiskChoice disk = *chosen_disk();
  const auto add = [this, disk, folder](Forms::Words arguments) {
    arguments.insert(arguments.begin(), "add");
    arguments.insert(arguments.end(), {"--", folder, disk.url});
    submit(std::move(arguments), "", [this](const auto&) {
      ShowWindow(window(), SW_HIDE);
      added_();
    });
  };
  const auto measured = [this, disk, add](const std::string& json) { forms_.make_fit(disk, parse_fit(json), add); };
  submit({"add", "--dry-run", "--json", "--", folder, disk.url}, "", measured, [add](const auto&) { add({}); });
}

}  // namespace gabion::sync::tray
