import { defineTexts } from "../../i18n";

export const t = defineTexts({
  handOver: ["Hand over", "交接"],
  title: ["Handover from {name}", "{name} 的交接"],
  successor: ["Successor", "接手人"],
  successorHint: ["Nothing changes until you confirm the plan.", "确认计划之前不会做任何更改。"],
  plan: ["Plan", "计划"],
  nothing: ["This user has no disk or link to pass on.", "该用户没有需要交接的网盘或链接。"],
  planChanged: [
    "Something has changed, so nothing was done. Check the plan again.",
    "情况已有变化，未做任何更改。请重新核对计划。",
  ],
  complete: ["The handover is complete.", "交接已完成。"],
  incomplete: ["Some items are blocked. Remove the cause, then hand over again.", "部分项目受阻。请排除原因后再次交接。"],
  item: ["Item", "项目"],
  state: ["State", "状态"],

  planned: ["Planned", "待执行"],
  done: ["Done", "已完成"],
  skipped: ["Skipped", "不交接"],
  blocked: ["Blocked", "受阻"],

  account: ["Account", "账户"],
  accountEffect: ["Is disabled, with all sessions, devices and access keys.", "停用账户及其所有会话、设备和访问密钥。"],
  home: ["Home disk", "个人网盘"],
  homeEffect: ["{name} manages it, and sees all its files.", "由 {name} 管理，并可查看其中所有文件。"],
  otherManagers: ["Also managed by {names}.", "其他管理员：{names}。"],
  disk: ["Disk", "网盘"],
  diskEffect: ["{name} manages it, as it has no other manager.", "没有其他管理员，由 {name} 管理。"],
  share: ["Share", "共享"],
  shareEffect: ["Its members keep their access.", "成员保留访问权限。"],
  link: ["Link", "链接"],
  linkEffect: ["Keeps its address, with the rights of {name}.", "地址不变，改用 {name} 的权限。"],
  access: ["Access", "访问权限"],
  accessEffect: ["Its managers decide whether {name} gets it.", "由其管理员决定是否授予 {name}。"],
  group: ["Group", "用户组"],
  groupEffect: ["{name} is not added to it.", "不会将 {name} 加入该组。"],

  ended: ["It had stopped working for another reason.", "已因其他原因失效。"],
  "leaver-limited": [
    "A policy limited the leaver here, so visitors could gain access. Revoke the link and make a new one.",
    "离职人在此受策略限制，交接后访客可能获得更多权限。请撤销该链接并重新创建。",
  ],
  "successor-denied": ["{name} lacks the access that this needs.", "{name} 没有所需的访问权限。"],
  "disk-rules": ["The disk's link rules do not let {name} have this link.", "该网盘的链接规则不允许 {name} 持有此链接。"],
});
