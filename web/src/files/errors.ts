import { ApiError } from "../api/http";
import { defineTexts } from "../i18n";

const TEXTS = {
  AccessDenied: ["You do not have permission for this.", "你没有执行此操作的权限。"],
  QuotaExceeded: [
    "This does not fit in what is left of the quota. Free some space under My account, Storage; or ask for a larger quota.",
    "剩余配额不足以存放此内容。请在“我的账户”的“存储空间”中释放空间，或申请更大的配额。",
  ],
  NameTaken: ["A file or folder with this name exists already.", "已存在同名的文件或文件夹。"],
  InvalidName: [
    "A name has at most 255 bytes and no “/”, and is not “.” or “..”.",
    "名称最长 255 字节，不能包含“/”，也不能是“.”或“..”。",
  ],
  PathTooLong: ["The path would be longer than 1,024 bytes.", "路径长度将超过 1,024 字节。"],
  MoveIntoItself: ["A folder cannot go into itself.", "不能把文件夹放入其自身。"],
  StaleRevision: ["It was changed in the meantime. Look at it and try again.", "该项目刚被修改过，请查看后重试。"],
  FolderNotEmpty: [
    "What was added or changed in it meanwhile stays. The rest is in the trash.",
    "期间在其中新增或修改的内容已保留，其余内容已移入回收站。",
  ],
  ParentMoved: ["The folder was moved or deleted.", "该文件夹已被移动或删除。"],
  NotAFolder: ["A file has the name of its folder.", "已有文件与其所在文件夹同名。"],
  FileLocked: [
    "Somebody has it, or a file in it, open. Try again when it is closed.",
    "有人正打开该项目或其中的文件，请在关闭后重试。",
  ],
  MoveRunning: ["This move is in progress. The server will finish it.", "此移动正在进行，服务器会将其完成。"],
  NoSuchKey: ["It was moved or deleted.", "该项目已被移动或删除。"],
  NoSuchDisk: ["There is no such disk, or you are not a member.", "该网盘不存在，或你不是它的成员。"],
  MemberByGroup: [
    "This is shared with one of your groups. Ask its owner or a manager to change that.",
    "此项目是与你所在的用户组共享的，请联系其所有者或管理者更改。",
  ],
  MemberDeparted: ["This person has left, or is disabled.", "此人已离开或已被停用。"],
  LeavesDeny: [
    "A policy protects it here, but not at its earlier place. If it should go back, move it yourself.",
    "它在当前位置受策略保护，在原位置则不受保护。如需移回，请手动移动。",
  ],
  LastManager: [
    "You are the last manager of this disk. Add another one first.",
    "你是此网盘的最后一位管理者，请先添加其他管理者。",
  ],
  NoSuchBucket: ["There is no such bucket.", "该存储桶不存在。"],
} as const;

const t = defineTexts(TEXTS);

export const failure = (code: keyof typeof TEXTS, status = 400) => new ApiError(status, code, t(code));

export const hasCode = (error: unknown, ...codes: string[]) => error instanceof ApiError && codes.includes(error.code);

/** Says the common failures in the user's language. `precondition` is what a failed S3 condition means for the request. */
export function explained(error: unknown, precondition: keyof typeof TEXTS = "NameTaken"): unknown {
  if (!(error instanceof ApiError)) return error;
  const code = error.code === "PreconditionFailed" ? precondition : error.code;
  return code in TEXTS ? failure(code as keyof typeof TEXTS, error.status) : error;
}

/** For `promise.catch(rethrow)`. */
export function rethrow(error: unknown): never {
  throw explained(error);
}

/** As `explained`, keeping the path that the server has put before its message. */
export function explainedWithPath(error: unknown): unknown {
  const known = explained(error);
  if (known === error || !(known instanceof ApiError)) return error;
  const path = /^'.*': /.exec((error as ApiError).message)?.[0] ?? "";
  return new ApiError(known.status, known.code, path + known.message);
}

export function rethrowWithPath(error: unknown): never {
  throw explainedWithPath(error);
}
