import { defineTexts } from "../i18n";

export const t = defineTexts({
  title: ["First steps", "初始设置"],
  hint: ["What this server needs before people rely on it.", "正式使用此服务器之前需要完成的事项。"],
  dismiss: ["Skip for now", "暂时跳过"],
  done: ["Done", "已完成"],
  open: ["To do", "待完成"],
  allChecks: ["Show all checks for production", "查看全部生产环境检查项"],
  moreAtAdminPort: ["For the backup and the master key, sign in on the admin port.", "要设置备份和主密钥，请通过管理端口登录。"],
  address: ["Public address", "公开地址"],
  address_hint: ["Invitations, links and devices use it.", "邀请、分享链接和设备都使用此地址。"],
  address_action: ["Show the settings", "查看设置"],
  account: ["Your own account", "你自己的账户"],
  account_hint: [
    "Work under your own name, and keep the root key for maintenance.",
    "日常工作使用自己的账户，root 密钥仅用于维护。",
  ],
  account_action: ["Create my account", "创建我的账户"],
  colleagues: ["Colleagues", "同事"],
  colleagues_hint: [
    "Each gets a link to choose a password, and a place for their files.",
    "每人会获得一个设置密码的链接和自己的文件空间。",
  ],
  colleagues_action: ["Invite a colleague", "邀请同事"],
  brand: ["Name and logo", "名称与标志"],
  brand_hint: ["Customers see them when they open your links.", "客户打开你的链接时会看到。"],
  brand_action: ["Set name and logo", "设置名称与标志"],
  backup: ["Backup", "备份"],
  backup_hint: [
    "A copy on another drive or server survives the loss of this one.",
    "在其他硬盘或服务器上保存副本，以防本机损毁。",
  ],
  backup_action: ["Add a backup", "添加备份"],
  alarms: ["Alarms and email", "告警与邮件"],
  alarms_hint: [
    "Get an alarm when a drive or backup fails, and send invitations by email.",
    "硬盘或备份出现故障时获得通知，并通过邮件发送邀请。",
  ],
  alarms_action: ["Set up alarms", "设置告警"],
  masterKey: ["Master key", "主密钥"],
  masterKey_hint: [
    "While it is on the data drives, anyone who has them can read the files.",
    "主密钥留在数据盘上时，拿到硬盘的人就能读取文件。",
  ],
  masterKey_action: ["Show how to move it", "查看迁移方法"],
  addressField: ["Address that people open", "用户访问的地址"],
  certificate: ["Certificate", "证书"],
  letsEncrypt: ["Gabion gets one from Let's Encrypt", "由 Gabion 向 Let's Encrypt 申请"],
  proxied: ["A proxy on this machine, such as nginx, has it", "在本机的代理（如 nginx）上"],
  ownCertificate: ["I have it in files", "我已有证书文件"],
  needsPublicName: [
    "Let's Encrypt needs a public domain name. Enter one, or choose another certificate.",
    "Let's Encrypt 需要公网域名。请输入域名，或选择其他证书来源。",
  ],
  acmeNeeds: [
    "Point {host} at this server in DNS, and open ports 80 and {port} to the internet.",
    "请在 DNS 中将 {host} 指向此服务器，并向互联网开放 80 和 {port} 端口。",
  ],
  topSetting: [
    "In the configuration file, usually /etc/gabion/gabion.toml, put this above the first [table], in place of the present value.",
    "在配置文件（通常为 /etc/gabion/gabion.toml）中，把这一行放在第一个 [表] 之前，并替换原有的值。",
  ],
  tableSettings: [
    "Add these at the end, or to the tables that exist. Then restart the server, and open the new address.",
    "把以下内容加到文件末尾；已有的表则加入其中。然后重启服务器，并打开新地址。",
  ],
  acmeNotes: [
    "terms_agreed says that you accept the terms of service of Let's Encrypt. If several nodes share the name, use a proxy.",
    "terms_agreed 表示你接受 Let's Encrypt 的服务条款。如果多个节点共用此域名，请使用代理。",
  ],
  badAddress: ["Enter an HTTPS address without a path.", "请输入不带路径的 HTTPS 地址。"],
  keyWarning: [
    "Without the key, the data cannot be read. Keep a copy in a password manager.",
    "没有主密钥就无法读取数据。请在密码管理器中保存一份。",
  ],
  keyCopy: [
    "On each node, save the first line of a drive's master.key in a file on another device.",
    "在每个节点上，把任一数据盘中 master.key 的第一行保存到其他设备上的文件中。",
  ],
  keyVariable: ["Set GABION_MASTER_KEY_FILE to that file, and restart.", "将 GABION_MASTER_KEY_FILE 设为该文件，然后重启。"],
  keyDelete: [
    "Once the node serves, delete master.key from every drive, and restart again.",
    "节点恢复服务后，删除每块数据盘上的 master.key，并再次重启。",
  ],
  keyRotate: ["Rotate the master key, and keep a copy of the new one.", "轮换主密钥，并保存新密钥的副本。"],
});
