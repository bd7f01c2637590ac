#include "client/sync/tray/setup_window.h"

#include <utility>

#include "client/sync/tray/summary.h"
#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

struct FormField {
  std::string label;
  GtkWidget* input;
  std::string hint;  // shown in an empty entry
  GtkWidget* button = nullptr;
};

GtkWidget* make_form(const std::string& title, const std::string& explanation, std::initializer_list<FormField> fields) {
  GtkWidget* grid = gtk_grid_new();
  gtk_grid_set_row_spacing(GTK_GRID(grid), 8);
  gtk_grid_set_column_spacing(GTK_GRID(grid), 12);
  int row = 0;
  for (const FormField& field : fields) {
    GtkWidget* label = gtk_label_new_with_mnemonic(field.label.c_str());
    gtk_label_set_xalign(GTK_LABEL(label), 0);
    gtk_label_set_mnemonic_widget(GTK_LABEL(label), field.input);
    gtk_widget_set_hexpand(field.input, TRUE);
    if (GTK_IS_ENTRY(field.input)) {
      gtk_entry_set_placeholder_text(GTK_ENTRY(field.input), field.hint.c_str());
      gtk_entry_set_activates_default(GTK_ENTRY(field.input), TRUE);
    }
    gtk_grid_attach(GTK_GRID(grid), label, 0, row, 1, 1);
    gtk_grid_attach(GTK_GRID(grid), field.input, 1, row, field.button != nullptr ? 1 : 2, 1);
    if (field.button != nullptr) gtk_grid_attach(GTK_GRID(grid), field.button, 2, row, 1, 1);
    ++row;
  }
  GtkWidget* icon = gtk_image_new_from_icon_name("gabion-sync", GTK_ICON_SIZE_DND);
  GtkWidget* heading = make_box(GTK_ORIENTATION_HORIZONTAL, 12, {icon, make_label(title, Style::title)});
  return make_box(GTK_ORIENTATION_VERTICAL, 14, {heading, make_label(explanation), grid});
}

std::string typed_in(GtkWidget* entry) {
  g_autofree char* text = g_strdup(gtk_entry_get_text(GTK_ENTRY(entry)));
  return g_strstrip(text);
}

// A relative path starts in the home folder, as a desktop program has no working directory that the user knows.
std::string absolute_path(std::string typed) {
  if (typed == "~" || typed.starts_with("~/")) typed[0] = '.';
  g_autofree char* path = g_canonicalize_filename(typed.c_str(), g_get_home_dir());
  return path;
}

}  // namespace

SetupWindow::SetupWindow(Forms& forms, std::function<void()> added)
    : forms_(forms), added_(std::move(added)), window_(make_window(tr("Set up Gabion Sync", "设置 Gabion 同步"), 520, -1)) {
  sign_in_page_ = make_sign_in_page();
  folder_page_ = make_folder_page();
  gtk_container_add(GTK_CONTAINER(pages_), sign_in_page_);
  gtk_container_add(GTK_CONTAINER(pages_), folder_page_);
  gtk_widget_set_vexpand(pages_, TRUE);
  back_ = make_button(tr("Use _another account", "使用其他账户(_A)"), [this] { show_page(sign_in_page_, server_); });
  next_ = make_button("", [this] { gtk_stack_get_visible_child(GTK_STACK(pages_)) == sign_in_page_ ? sign_in() : add_folder(); });
  gtk_style_context_add_class(gtk_widget_get_style_context(next_), GTK_STYLE_CLASS_SUGGESTED_ACTION);
  GtkWidget* content = make_box(GTK_ORIENTATION_VERTICAL, 14, {pages_, error_, make_buttons({spinner_, back_, next_})});
  gtk_container_add(GTK_CONTAINER(window_), content);
  gtk_widget_show_all(content);
  gtk_widget_set_can_default(next_, TRUE);
  gtk_widget_grab_default(next_);
}

GtkWidget* SetupWindow::make_sign_in_page() {
  gtk_entry_set_visibility(GTK_ENTRY(password_), FALSE);
  gtk_entry_set_input_purpose(GTK_ENTRY(password_), GTK_INPUT_PURPOSE_PASSWORD);
  return make_form(tr("Sign in", "登录"),
                   tr("This computer gets a key of its own, which you can revoke. Your password is not stored.",
                      "本机将获得一个可随时撤销的专用密钥。您的密码不会被保存。"),
                   {{tr("_Server", "服务器(_S)"), server_, "https://files.example.com"},
                    {tr("_User", "用户名(_U)"), user_, ""},
                    {tr("_Password", "密码(_P)"), password_, ""},
                    {tr("_Code", "验证码(_C)"), code_, tr("For two-factor authentication", "启用两步验证时填写")},
                    {tr("_Tenant", "租户(_T)"), tenant_, tr("If your administrator gave you one", "管理员提供时填写")}});
}

GtkWidget* SetupWindow::make_folder_page() {
  gtk_button_set_label(GTK_BUTTON(on_demand_), tr("Download files only when they are opened", "仅在打开文件时下载").c_str());
  on_signal(disk_, "changed", [this] { suggest_folder(); });
  return make_form(tr("Choose a disk and a folder", "选择网盘和文件夹"),
                   tr("The folder and the disk are kept the same. Files that are already in the folder are uploaded.",
                      "文件夹与网盘的内容将保持一致。文件夹中已有的文件会被上传。"),
                   {{tr("_Disk", "网盘(_D)"), disk_, ""},
                    {tr("_Folder", "文件夹(_F)"), folder_, "", make_button(tr("_Browse…", "浏览(_B)…"), [this] { browse(); })},
                    {tr("_On demand", "按需下载(_O)"), on_demand_, ""}});
}

void SetupWindow::show_page(GtkWidget* page, GtkWidget* focus) {
  gtk_stack_set_visible_child(GTK_STACK(pages_), page);
  const std::string next = page == sign_in_page_ ? tr("Sign _in", "登录(_I)") : tr("Start s_yncing", "开始同步(_Y)");
  gtk_button_set_label(GTK_BUTTON(next_), next.c_str());
  gtk_widget_set_visible(back_, page == folder_page_);
  set_or_hide(error_, "");
  gtk_widget_grab_focus(focus);
}

void SetupWindow::present(const SyncState& state) {
  if (!gtk_widget_get_visible(window_)) {
    is_first_folder_ = state.folders.empty();
    gtk_entry_set_text(GTK_ENTRY(server_), state.server.c_str());
    gtk_entry_set_text(GTK_ENTRY(user_), state.user.c_str());
    gtk_entry_set_text(GTK_ENTRY(folder_), "");
    show_page(sign_in_page_, server_);
    if (!state.server.empty())
      submit({"disks", "--json", "--", state.server}, "", [this](const auto& json) { offer_disks(json); });
  }
  gtk_window_present(GTK_WINDOW(window_));
}

void SetupWindow::submit(std::vector<std::string> arguments, const std::string& input, TakeText done, TakeText failed) {
  const auto set_busy = [this](bool is_busy) {
    for (GtkWidget* widget : {pages_, back_, next_}) gtk_widget_set_sensitive(widget, !is_busy);
    g_object_set(spinner_, "active", static_cast<gboolean>(is_busy), nullptr);
  };
  GtkWidget* focus = gtk_window_get_focus(GTK_WINDOW(window_));
  set_busy(true);
  set_or_hide(error_, "");
  run_client(std::move(arguments), input,
             [this, set_busy, focus, done = std::move(done), failed = std::move(failed)](const CommandResult& result) {
               set_busy(false);
               if (focus != nullptr) gtk_widget_grab_focus(focus);
               if (failed && !result.error.empty()) return failed(result.error);
               set_or_hide(error_, one_line(result.error));
               if (result.error.empty()) done(result.output);
             });
}

void SetupWindow::sign_in() {
  for (GtkWidget* required : {server_, user_, password_}) {
    if (!typed_in(required).empty()) continue;
    gtk_widget_grab_focus(required);
    return set_or_hide(error_, tr("Enter the server, your user name and your password.", "请输入服务器、用户名和密码。"));
  }
  std::vector<std::string> arguments{"login", "--json", "--user=" + typed_in(user_)};
  if (!typed_in(tenant_).empty()) arguments.push_back("--tenant=" + typed_in(tenant_));
  arguments.insert(arguments.end(), {"--", typed_in(server_)});
  std::string password = gtk_entry_get_text(GTK_ENTRY(password_));
  std::erase_if(password, [](char c) { return c == '\n' || c == '\r'; });  // pasted with it
  const auto signed_in = [this](const std::string& json) {
    for (GtkWidget* secret : {password_, code_}) gtk_entry_set_text(GTK_ENTRY(secret), "");
    offer_disks(json);
  };
  submit(std::move(arguments), password + "\n" + typed_in(code_) + "\n", signed_in, [this](const std::string& error) {
    forms_.offer_trust(typed_in(server_), [this] { sign_in(); }, [this, error] { set_or_hide(error_, one_line(error)); });
  });
}

void SetupWindow::offer_disks(const std::string& json) {
  gtk_combo_box_text_remove_all(GTK_COMBO_BOX_TEXT(disk_));
  disks_ = parse_disks(json);
  for (const DiskChoice& disk : disks_) {
    gtk_combo_box_text_append_text(GTK_COMBO_BOX_TEXT(disk_), label_of(disk).c_str());
  }
  gtk_combo_box_set_active(GTK_COMBO_BOX(disk_), 0);
  show_page(folder_page_, folder_);
  if (disks_.empty()) add_folder();  // says why it cannot
}

void SetupWindow::suggest_folder() {
  const int chosen = gtk_combo_box_get_active(GTK_COMBO_BOX(disk_));
  const std::string typed = typed_in(folder_);
  if (chosen < 0 || (!typed.empty() && typed != suggestion_)) return;
  const auto exists = [](const std::string& name) { return g_file_test(absolute_path(name).c_str(), G_FILE_TEST_EXISTS) != 0; };
  const DiskChoice& disk = disks_.at(static_cast<std::size_t>(chosen));
  suggestion_ = "~/" + (is_first_folder_ && chosen == 0 ? "Gabion" : folder_name_for(disk, exists));
  gtk_entry_set_text(GTK_ENTRY(folder_), suggestion_.c_str());
}

void SetupWindow::browse() {
  g_autoptr(GtkFileChooserNative) chooser = gtk_file_chooser_native_new(
      tr("Choose a folder", "选择文件夹").c_str(), GTK_WINDOW(window_), GTK_FILE_CHOOSER_ACTION_SELECT_FOLDER, nullptr, nullptr);
  gtk_file_chooser_set_current_folder(GTK_FILE_CHOOSER(chooser), g_get_home_dir());
  if (gtk_native_dialog_run(GTK_NATIVE_DIALOG(chooser)) != GTK_RESPONSE_ACCEPT) return;
  g_autofree char* path = gtk_file_chooser_get_filename(GTK_FILE_CHOOSER(chooser));
  if (path != nullptr && g_utf8_validate(path, -1, nullptr)) return gtk_entry_set_text(GTK_ENTRY(folder_), path);
  set_or_hide(error_, tr("Choose a folder on this computer whose path is UTF-8.", "请选择本机上路径为 UTF-8 编码的文件夹。"));
}

void SetupWindow::add_folder() {
  const int chosen = gtk_combo_box_get_active(GTK_COMBO_BOX(disk_));
  if (chosen < 0) {
    return set_or_hide(error_, tr("This account has no disk. Create one in the web application, or ask your administrator.",
                                  "此账户没有网盘。请在网页中创建，或联系管理员。"));
  }
  if (typed_in(folder_).empty()) return set_or_hide(error_, tr("Choose a folder.", "请选择文件夹。"));
  const DiskChoice disk = disks_.at(static_cast<std::size_t>(chosen));
  const std::string path = absolute_path(typed_in(folder_));
  const auto add = [this, disk, path](Forms::Words arguments) {
    arguments.insert(arguments.begin(), {"add", path, disk.url});
    submit(std::move(arguments), "", [this](const auto&) {
      gtk_widget_hide(window_);
      added_();
    });
  };
  if (gtk_toggle_button_get_active(GTK_TOGGLE_BUTTON(on_demand_))) return add({"--on-demand"});
  const auto measured = [this, disk, add](const std::string& json) { forms_.make_fit(disk, parse_fit(json), add); };
  submit({"add", "--dry-run", "--json", "--", path, disk.url}, "", measured, [add](const auto&) { add({}); });
}

}  // namespace gabion::sync::tray
