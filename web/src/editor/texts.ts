import { defineTexts } from "../i18n";

export const t = defineTexts({
  yours: ["Your text", "你的文本"],
  theirs: ["On the server", "服务器上的文本"],
  preview: ["Preview", "预览"],
  unsaved: ["Not saved yet", "尚未保存"],
  notSaved: ["Your text was not saved", "文本未能保存"],
  conflict: [
    "The file was changed while you were editing. Save your text as a copy, or merge the changes into it.",
    "在你编辑期间，文件已被修改。请另存为副本，或将这些修改合并到你的文本中。",
  ],
  saveCopy: ["Save as a copy", "另存为副本"],
  copied: ["You are now editing the copy", "正在编辑副本"],
  saveMerged: ["I have merged: replace the file", "已合并，替换文件"],
  download: ["Download your text", "下载你的文本"],
  discard: ["Discard changes", "放弃修改"],
  discardTitle: ["Discard your unsaved changes?", "放弃未保存的修改？"],
  closeTitle: ["Close without saving?", "不保存就关闭？"],
  closeBody: ["Your text stays in this browser as a draft, under Recent.", "文本会作为草稿保留在此浏览器中，可在“最近”页找到。"],
  keepDraft: ["Keep as a draft", "保留草稿"],
  recovered: ["This is your unsaved draft from earlier.", "这是你之前未保存的草稿。"],
  notKept: [
    "The browser has no room for a draft. Save before you close this tab.",
    "浏览器没有空间保留草稿，请在关闭标签页前保存。",
  ],
  tooLarge: ["The editor takes files of at most {size}.", "编辑器仅支持不超过 {size} 的文件。"],
  hasNul: ["The text contains a NUL character, which a text file cannot have.", "文本中含有 NUL 字符，无法存为文本文件。"],
  notUnicode: [
    "The file is not text in UTF-8 or UTF-16, so saving could damage it. Download it to edit it.",
    "该文件不是 UTF-8 或 UTF-16 文本，保存可能会损坏它。请下载后编辑。",
  ],
  mixedLineEnds: [
    "The file mixes kinds of line ends, which saving would change. Download it to edit it.",
    "该文件混用了多种换行符，保存会改变它们。请下载后编辑。",
  ],
});
