import { defineTexts } from "../i18n";

export const t = defineTexts({
  menu: ["Main menu", "主菜单"],
  skip: ["Skip to the content", "跳到正文"],
  signOut: ["Sign out", "退出登录"],
  signOutTitle: ["Sign out and cancel the upload?", "退出登录并取消上传？"],
  signOutUnsent: ["{count} file is not uploaded yet.|{count} files are not uploaded yet.", "还有 {count} 个文件未上传。"],
  partlyDown: ["A node or drive of the cluster is down.", "集群中有节点或硬盘离线。"],
  healthError: ["The cluster has a serious problem. Some files may be unavailable.", "集群存在严重问题，部分文件可能无法访问。"],
  healthUnknown: ["The cluster does not report its health. Files may be unavailable.", "无法获取集群状态，文件可能无法访问。"],
  showHealth: ["Show the problems", "查看问题"],
  account: ["My account", "我的账户"],
  insecure: [
    "This connection is not encrypted. Others on the network can read your password and files.",
    "当前连接未加密，同一网络中的其他人可能看到你的密码和文件。",
  ],
  notLoaded: [
    "This page did not load. The connection may be down, or the server was upgraded.",
    "页面加载失败，可能是网络中断或服务器已升级。",
  ],

  files: ["Files", "文件"],
  myFiles: ["My files", "我的文件"],
  shared: ["Shared with me", "与我共享"],
  disks: ["Shared disks", "共享网盘"],
  bucketFiles: ["Bucket browser", "浏览存储桶"],
  links: ["Links", "分享链接"],
  trash: ["Trash", "回收站"],

  tenant: ["Tenant", "租户"],
  buckets: ["Buckets", "存储桶"],
  users: ["Users", "用户"],
  groups: ["Groups", "用户组"],
  roles: ["Roles", "角色"],
  policies: ["Policies", "策略"],
  usage: ["Usage", "用量"],
  bill: ["Bill", "账单"],

  cluster: ["Cluster", "集群"],
  health: ["Health", "健康状况"],
  nodes: ["Nodes and drives", "节点与硬盘"],
  traffic: ["Traffic", "流量"],
  jobs: ["Jobs", "任务"],
  tenants: ["Tenants", "租户管理"],
  audit: ["Audit log", "审计日志"],

  backupAndTransfer: ["Backup and transfer", "备份与迁移"],
  backups: ["Backups", "备份"],
  restores: ["Restores", "恢复"],
  replication: ["Replication", "复制"],
  imports: ["Imports", "导入"],
  remotes: ["Remotes", "远端"],
});
