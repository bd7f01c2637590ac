import { defineTexts } from "../i18n";

export const t = defineTexts({
  codeTitle: ["This link is protected", "此链接需要提取码"],
  codeHint: ["Enter the access code that you got with the link.", "请输入随链接一起收到的提取码。"],
  code: ["Access code", "提取码"],
  open: ["Open", "打开"],
  deadTitle: ["This link does not work", "链接已失效"],
  deadHint: [
    "It has expired or was revoked, or the address is incomplete. Ask the sender for another link.",
    "链接已过期、已被撤销，或地址不完整。请向分享者索取新的链接。",
  ],
  sharedBy: ["Shared by {name}", "由 {name} 分享"],
  askedBy: ["Requested by {name}", "由 {name} 发起"],
  expires: ["Available until {time}", "有效期至 {time}"],
  downloadsLeft: ["{count} download left|{count} downloads left", "还可下载 {count} 次"],
  download: ["Download", "下载"],
  downloadZip: ["Download as a zip", "打包下载"],
  emptyFolder: ["This folder is empty", "此文件夹为空"],
  refused: [
    "The download did not start. The link may have ended or reached its limit.",
    "下载未能开始，链接可能已失效或已达到次数上限。",
  ],
  uploadTitle: ["Send files to {name}", "向 {name} 发送文件"],
  dropFiles: ["Drag files or folders here", "把文件或文件夹拖到这里"],
  uploadHint: [
    "Other visitors cannot see what you send. If a large file is interrupted, choose it again to continue.",
    "其他访客看不到你发送的内容。大文件上传中断后，重新选择即可续传。",
  ],
  roomLeft: [
    "Room for {count} more file and {size}|Room for {count} more files and {size}",
    "还可上传 {count} 个文件、共 {size}",
  ],
  chooseFiles: ["Choose files", "选择文件"],

  WrongCode: ["That is not the right code.", "提取码不正确。"],
  TooManyAttempts: ["There were too many wrong codes. Wait a few minutes.", "错误次数过多，请几分钟后再试。"],
  CodeNeeded: ["The visit has timed out. Load the page again.", "访问已超时，请重新加载页面。"],
  NoSuchLink: ["This link has expired or was revoked.", "链接已过期或已被撤销。"],
  NoSuchFile: ["It was moved or deleted.", "该项目已被移动或删除。"],
  DownloadLimitReached: ["This link has reached its limit of downloads.", "此链接的下载次数已用完。"],
  UploadLimitReached: ["This link has no room for the file.", "此链接的剩余额度不足以上传该文件。"],
  QuotaExceeded: ["The receiver has too little free space for this file.", "接收方的剩余空间不足以存放此文件。"],
  chooseFolder: ["Choose a folder", "选择文件夹"],
  yourName: ["Your name", "你的姓名"],
  yourNameHint: ["It tells the receiver whose files these are.", "便于接收方知道文件来自谁。"],
  emptyFolders: ["{count} empty folder was left out.|{count} empty folders were left out.", "已略过 {count} 个空文件夹。"],
  continue: ["Continue", "继续"],
});
