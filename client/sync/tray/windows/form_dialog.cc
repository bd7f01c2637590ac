#include "client/sync/tray/windows/form_dialog.h"

#include <commctrl.h>
#include <algorithm>
#include <bit>
#include <utility>
#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

// In dialog units.
constexpr int kFormLeft = 14, kFormRight = 306, kFormWidth = 320, kFormTop = 35, kButtonHeight = 15, kSelectionHeight = 130;

int field_label(std::size_t index) { return IDC_FIELDS + 2 * static_cast<int>(index); }
int field_input(std::size_t index) { return field_label(index) + 1; }
int action_button(std::size_t index) { return IDC_ACTIONS + static_cast<int>(index); }

}  // namespace

// The buttons have no access keys. One works without Alt, so typing could press it.
FormDialog::FormDialog() : Dialog(IDD_FORM, "") {
  set_text(IDCANCEL, tr("Cancel", "取消"));
  ListView_SetExtendedListViewStyle(item(IDC_ROWS), LVS_EX_CHECKBOXES | LVS_EX_FULLROWSELECT | LVS_EX_LABELTIP);
  RECT area{};
  GetClientRect(item(IDC_ROWS), &area);
  for (const int index : {0, 1}) {
    LVCOLUMNW column{};
    column.mask = LVCF_FMT | LVCF_WIDTH;
    column.fmt = index == 0 ? LVCFMT_LEFT : LVCFMT_RIGHT;
    column.cx = (area.right - GetSystemMetrics(SM_CXVSCROLL)) * (index == 0 ? 3 : 1) / 4;
    send(IDC_ROWS, LVM_INSERTCOLUMNW, index, &column);
  }
}

void FormDialog::present(Form form) {
  form_ = std::move(form);
  SetWindowTextW(window(), wide(form_.title).c_str());
  set_text(IDC_HEADLINE, form_.title);
  set_text(IDC_EXPLANATION, form_.text);
  set_text(IDC_ERROR, form_.error);
  for (std::size_t i = 0; i < Form::kFieldsMax; ++i) {
    const Form::Field field = i < form_.fields.size() ? form_.fields[i] : Form::Field();
    set_text(field_label(i), field.label);
    set_text(field_input(i), field.value);
    send(field_input(i), EM_SETPASSWORDCHAR, field.is_secret ? L'\u25CF' : 0);
    for (const int control : {field_label(i), field_input(i)}) set_shown(control, i < form_.fields.size());
  }
  for (std::size_t i = 0; i < Form::kButtonsMax; ++i) {
    set_text(action_button(i), i < form_.buttons.size() ? form_.buttons[i].label : "");
    set_shown(action_button(i), i < form_.buttons.size());
  }
  fill_selection();
  arrange();
  SendMessageW(window(), DM_SETDEFID, form_.takes_input() ? IDC_ACTIONS : IDCANCEL, 0);
  raise();
  const auto empty = std::ranges::find(form_.fields, "", &Form::Field::value);
  const int input = form_.fields.empty() ? IDC_ROWS : field_input(empty == form_.fields.end() ? 0 : empty - form_.fields.begin());
  focus(item(form_.takes_input() ? input : IDCANCEL));
}

void FormDialog::fill_selection() {
  is_updating_ = true;
  send(IDC_ROWS, LVM_DELETEALLITEMS);
  LVITEMW cell{};
  cell.mask = LVIF_TEXT;
  for (const Subfolder& folder : form_.selection.subfolders) {
    for (const int column : {0, 1}) {
      std::wstring text = wide(column == 0 ? std::string(6 * folder.depth(), ' ') + folder.label() : size_text(folder.bytes));
      cell.iSubItem = column;
      cell.pszText = text.data();
      send(IDC_ROWS, column == 0 ? LVM_INSERTITEMW : LVM_SETITEMW, 0, &cell);
    }
    ++cell.iItem;
  }
  for (const int control : {IDC_ROWS, IDC_NOTE}) set_shown(control, cell.iItem > 0);
  show_selection();
}

void FormDialog::show_selection() {
  is_updating_ = true;
  for (std::size_t i = 0; i < form_.selection.subfolders.size(); ++i) {
    ListView_SetCheckState(item(IDC_ROWS), i, form_.selection.subfolders[i].is_selected);
  }
  is_updating_ = false;
  set_text(IDC_NOTE, form_.selection.summary());
}

void FormDialog::place(int control, RECT area) const {
  MapDialogRect(window(), &area);
  MoveWindow(item(control), area.left, area.top, area.right - area.left, area.bottom - area.top, TRUE);
}

int FormDialog::text_height(int control) const {
  constexpr int kLine = 8;
  const std::wstring text = wide(text_of(control));
  if (text.empty()) return 0;
  RECT line{0, 0, kFormRight - kFormLeft, kLine};
  MapDialogRect(window(), &line);
  RECT needed = line;
  HDC context = GetDC(item(control));
  HGDIOBJ former = SelectObject(context, std::bit_cast<HFONT>(send(control, WM_GETFONT)));
  DrawTextW(context, text.c_str(), -1, &needed, DT_CALCRECT | DT_WORDBREAK | DT_NOPREFIX);
  SelectObject(context, former);
  ReleaseDC(item(control), context);
  return needed.bottom * kLine / line.bottom + kLine;
}

// Several actions are stacked above Cancel, and a single one stands beside it.
void FormDialog::arrange() const {
  int top = kFormTop;
  const auto stack = [&](int control, int height, int gap, int left = kFormLeft) {
    place(control, {left, top, kFormRight, top + height});
    top += height + gap;
  };
  stack(IDC_EXPLANATION, text_height(IDC_EXPLANATION), 0);
  for (std::size_t i = 0; i < form_.fields.size(); ++i) {
    place(field_label(i), {kFormLeft, top + 2, 96, top + 12});
    stack(field_input(i), 13, 5, 98);
  }
  if (!form_.selection.subfolders.empty()) {
    stack(IDC_ROWS, kSelectionHeight, 4);
    stack(IDC_NOTE, 10, 4);
  }
  stack(IDC_ERROR, text_height(IDC_ERROR), 0);
  if (form_.buttons.size() == 1) {
    place(IDC_ACTIONS, {130, top, 230, top + kButtonHeight});
  } else {
    for (std::size_t i = 0; i < form_.buttons.size(); ++i) stack(action_button(i), kButtonHeight, 4);
  }
  stack(IDCANCEL, kButtonHeight, 9, 236);
  RECT frame{0, 0, kFormWidth, top};
  MapDialogRect(window(), &frame);
  AdjustWindowRect(&frame, GetWindowLongW(window(), GWL_STYLE), FALSE);
  SetWindowPos(window(), nullptr, 0, 0, frame.right - frame.left, frame.bottom - frame.top, SWP_NOMOVE | SWP_NOZORDER);
  InvalidateRect(window(), nullptr, TRUE);
}

void FormDialog::on_command(int control, int /*event*/) {
  const bool is_action = is_visible() && control >= IDC_ACTIONS && control < action_button(form_.buttons.size());
  if (!is_action && control != IDCANCEL) return;
  Form filled = form_;
  for (std::size_t i = 0; i < filled.fields.size(); ++i) {
    filled.fields[i].value = text_of(field_input(i));
    set_text(field_input(i), "");
  }
  filled.error.clear();
  ShowWindow(window(), SW_HIDE);
  if (is_action) filled.buttons.at(control - IDC_ACTIONS).pressed(filled);
}

void FormDialog::on_notice(const NMHDR& notice) {
  if (is_updating_ || notice.idFrom != IDC_ROWS || notice.code != LVN_ITEMCHANGED) return;
  const int index = reinterpret_cast<const NMLISTVIEW&>(notice).iItem;
  if (index < 0) return;
  const bool is_checked = ListView_GetCheckState(item(IDC_ROWS), index) != 0;
  if (is_checked == form_.selection.subfolders.at(index).is_selected) return;
  form_.selection.select(index, is_checked);
  show_selection();
}

}  // namespace gabion::sync::tray
