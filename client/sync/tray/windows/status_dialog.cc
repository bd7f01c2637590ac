#include "client/sync/tray/windows/status_dialog.h"

#include <commctrl.h>
#include <algorithm>
#include "client/sync/tray/forms.h"
#include "client/sync/tray/texts.h"
#include "common/text.h"

namespace gabion::sync::tray {

StatusDialog::StatusDialog(TrayActions& actions, const SyncState& state)
    : Dialog(IDD_STATUS, tr("Gabion Sync", "Gabion 同步")), actions_(actions), state_(state) {
  set_text(IDC_RESTORE, tr("&Restore them", "恢复(&R)"));
  set_text(IDC_SHOW, tr("&Show in folder", "在文件夹中显示(&S)"));
  // This and IDC_DELETE have no access key. One works without Alt, so typing could press it.
  set_text(IDC_UPLOAD, tr("Upload here", "上传到此处"));
  set_text(IDC_UPLOAD_ALL, tr("Upload all &listed…", "全部上传(&L)…"));
  set_text(IDC_MANAGE, tr("&Manage…", "管理(&M)…"));
  set_text(IDC_RETRY, tr("Retry &now", "立即重试(&N)"));
  set_text(IDC_SIGN_IN, tr("Sign &in again…", "重新登录(&I)…"));
  set_text(IDC_LIMIT, tr("Limit &bandwidth…", "限制带宽(&B)…"));
  set_text(IDC_ADD, tr("&Add a folder…", "添加文件夹(&A)…"));
  set_text(IDCANCEL, tr("&Close", "关闭(&C)"));
  const TCITEMW untitled{};
  for (std::size_t i = 0; i < kTabs.size(); ++i) send(IDC_TABS, TCM_INSERTITEMW, i, &untitled);
  ListView_SetExtendedListViewStyle(item(IDC_ROWS), LVS_EX_FULLROWSELECT | LVS_EX_LABELTIP | LVS_EX_DOUBLEBUFFER);
  RECT area{};
  GetClientRect(item(IDC_ROWS), &area);
  for (const int index : {0, 1}) {
    std::wstring title = wide(index == 0 ? tr("Name", "名称") : tr("Details", "详情"));
    LVCOLUMNW column{};
    column.mask = LVCF_TEXT | LVCF_WIDTH;
    column.pszText = title.data();
    column.cx = (area.right - GetSystemMetrics(SM_CXVSCROLL)) * (index == 0 ? 2 : 3) / 5;
    send(IDC_ROWS, LVM_INSERTCOLUMNW, index, &column);
  }
}

void StatusDialog::present(Tab tab) {
  send(IDC_TABS, TCM_SETCURSEL, static_cast<WPARAM>(tab));
  update();
  raise();
  focus(item(IDC_TABS));
}

void StatusDialog::update() {
  set_picture(icon_of(state_));
  set_text(IDC_HEADLINE, headline_of(state_));
  set_text(IDC_TOGGLE, label_of(toggle_of(state_)));
  set_shown(IDC_TOGGLE, !state_.folders.empty());
  show_progress();
  std::string folders;
  for (const ListRow& row : folder_rows(state_)) {
    folders += (folders.empty() ? "" : "\r\n") + row.title;
    for (const std::string_view line : split(row.detail, '\n')) folders += fmt::format("\r\n    {}", line);
  }
  set_text(IDC_FOLDERS, folders);
  set_shown(IDC_RETRY, can_retry(state_));
  set_shown(IDC_SIGN_IN, is_signed_out(state_));
  show_folder_choice();
  show_tabs();
}

// The list is filled again only when folders come or go, so that the choice lasts.
void StatusDialog::show_folder_choice() {
  std::vector<ListRow> folders = folder_rows(state_);
  for (ListRow& row : folders) row.detail.clear();
  for (const int control : {IDC_MANAGED, IDC_MANAGE}) set_shown(control, !folders.empty());
  if (folders == folders_) return;
  folders_ = std::move(folders);
  send(IDC_MANAGED, CB_RESETCONTENT);
  for (const ListRow& row : folders_) send(IDC_MANAGED, CB_ADDSTRING, 0, wide(row.title).c_str());
  send(IDC_MANAGED, CB_SETCURSEL, 0);
}

// An error takes its place.
void StatusDialog::show_progress() const {
  const std::string error = one_line(state_.error.empty() ? request_error_ : state_.error);
  const std::string progress = error.empty() ? progress_of(state_) : "";
  const std::uint64_t total = state_.done_bytes + state_.remaining_bytes;
  set_text(IDC_ERROR, error);
  set_shown(IDC_ERROR, !error.empty());
  set_text(IDC_PROGRESS, progress);
  set_shown(IDC_PROGRESS, !progress.empty());
  send(IDC_PROGRESS_BAR, PBM_SETPOS, total > 0 ? 100 * state_.done_bytes / total : 0);
  set_shown(IDC_PROGRESS_BAR, !progress.empty() && total > 0);
}

void StatusDialog::show_tabs() {
  for (std::size_t i = 0; i < kTabs.size(); ++i) {
    const std::string title = contents_of(state_, kTabs.at(i)).title;
    if (std::exchange(titles_.at(i), title) == title) continue;
    std::wstring text = wide(title);
    TCITEMW tab{};
    tab.mask = TCIF_TEXT;
    tab.pszText = text.data();
    send(IDC_TABS, TCM_SETITEMW, i, &tab);
    InvalidateRect(item(IDC_TABS), nullptr, TRUE);  // or the end of a longer title stays visible
  }
  const auto tab = static_cast<Tab>(send(IDC_TABS, TCM_GETCURSEL));
  TabContents contents = contents_of(state_, tab);
  // The question must not turn to another folder under the user's pointer.
  const auto& folders = state_.folders;
  auto held = std::ranges::find(folders, held_folder_, &FolderState::path);
  if (held == folders.end() || held->held() == 0) held = std::ranges::find_if(folders, &FolderState::held);
  const bool asks = tab == Tab::deletions && held != folders.end();
  held_folder_ = asks ? held->path : "";
  if (asks) contents = {"", deletion_question(*held), held_rows(*held)};
  set_text(IDC_DELETE, asks && held->holds_older_versions ? tr("Apply changes", "应用更改") : tr("Delete them", "删除"));
  for (const int button : {IDC_DELETE, IDC_RESTORE}) set_shown(button, asks);
  set_shown(IDC_UPLOAD_ALL, tab == Tab::withheld && withheld_paths(state_).size() > 1);
  set_text(IDC_NOTE, contents.note.empty() ? tr("Double-click a file to open its folder.", "双击文件可打开其所在的文件夹。")
                                           : contents.note);
  show_rows(std::move(contents.rows));
  show_selection();
}

void StatusDialog::show_rows(std::vector<ListRow> rows) {
  if (rows == rows_) return;
  send(IDC_ROWS, LVM_DELETEALLITEMS);
  rows_ = std::move(rows);
  LVITEMW cell{};
  cell.mask = LVIF_TEXT;
  for (const ListRow& row : rows_) {
    for (const int column : {0, 1}) {
      std::wstring text = wide(column == 0 ? row.title : row.detail);
      cell.iSubItem = column;
      cell.pszText = text.data();
      send(IDC_ROWS, column == 0 ? LVM_INSERTITEMW : LVM_SETITEMW, 0, &cell);
    }
    ++cell.iItem;
  }
}

void StatusDialog::show_selection() const {
  const ListRow* row = selected_row();
  set_text(IDC_DETAIL, row != nullptr ? row->title + ": " + row->detail : "");
  for (const int button : {IDC_SHOW, IDC_UPLOAD}) set_shown(button, row != nullptr && !row->withheld_path.empty());
}

const ListRow* StatusDialog::selected_row() const {
  const int index = ListView_GetNextItem(item(IDC_ROWS), -1, LVNI_SELECTED);
  return index < 0 ? nullptr : &rows_.at(index);
}

void StatusDialog::on_command(int control, int /*event*/) {
  if (control == IDC_TOGGLE) actions_.toggle();
  if (control == IDC_ADD) actions_.show_setup();
  if (control == IDC_LIMIT) actions_.forms().limit_bandwidth();
  if (control == IDC_RETRY) actions_.forms().retry();
  if (control == IDC_SIGN_IN) actions_.forms().sign_in_again();
  if (control == IDC_UPLOAD_ALL) actions_.forms().upload_all();
  if (control == IDC_MANAGE && !folders_.empty()) actions_.forms().manage(folders_.at(send(IDC_MANAGED, CB_GETCURSEL)).folder);
  if (const ListRow* row = selected_row()) {
    if (control == IDOK || control == IDC_SHOW) open_folder(row->folder);
    if (control == IDC_UPLOAD) actions_.upload_withheld(row->withheld_path);
  }
  if (held_folder_.empty()) return;
  if (control == IDC_RESTORE) actions_.reject_deletions(held_folder_);
  if (control == IDC_DELETE) actions_.approve_deletions(held_folder_);
}

void StatusDialog::on_notice(const NMHDR& notice) {
  if (notice.code == TCN_SELCHANGE) show_tabs();
  if (notice.idFrom != IDC_ROWS || (notice.code != LVN_ITEMCHANGED && notice.code != NM_DBLCLK)) return;
  const ListRow* row = selected_row();
  show_selection();
  if (row != nullptr && notice.code == NM_DBLCLK) open_folder(row->folder);
}

}  // namespace gabion::sync::tray
