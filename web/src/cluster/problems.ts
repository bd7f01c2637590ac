// The health problems of docs/operate/health.md. The server sends the details and the command.
import { defineTexts } from "../i18n";

const TITLES = {
  DATA_UNAVAILABLE: ["Too many drives are down", "离线的硬盘过多"],
  OBJECTS_LOST: ["Some objects cannot be read", "部分对象无法读取"],
  METADATA_MISMATCH: ["A node returned wrong metadata", "节点返回了错误的元数据"],
  GROUP_WITHOUT_LEADER: ["A metadata group has no leader", "元数据组没有主节点"],
  DATA_UNDERPROTECTED: ["Older data is less protected", "旧数据的保护级别较低"],
  PROTECTION_BELOW_RULE: ["Protection is less than the rule requires", "保护级别低于规则要求"],
  DATA_POORLY_SPREAD: ["Data is not spread well over the nodes", "数据在节点间分布不佳"],
  REDUNDANCY_UNKNOWN: ["The stored data is being counted", "正在统计已存储的数据"],
  METADATA_ONE_COPY: ["The metadata has only one copy", "元数据只有一份副本"],
  METADATA_DEGRADED: ["A metadata replica is down", "有元数据副本离线"],
  METADATA_TWO_MEMBERS: ["Only two nodes hold the metadata", "只有两个节点保存元数据"],
  METADATA_TOO_FEW_VOTERS: ["Too few nodes hold the metadata", "保存元数据的节点过少"],
  METADATA_COPY_FAILED: ["A copy of the metadata has failed", "一份元数据副本已失效"],
  METADATA_COPY_SUSPENDED: ["A copy of the metadata is suspended", "一份元数据副本已暂停写入"],
  METADATA_DRIVE_FULL: ["A metadata drive is full", "元数据硬盘已满"],
  DRIVE_FULL: ["A drive is full", "硬盘已满"],
  DOMAIN_DOWN: ["A whole zone or rack is down", "整个可用区或机架离线"],
  NODE_DOWN: ["A node is down", "节点离线"],
  NODE_UNREACHABLE: ["A node runs, but its network is faulty", "节点正在运行，但其网络有故障"],
  LINK_BROKEN: ["A link between nodes is broken", "节点之间的链路中断"],
  NODE_OUT: ["A node was marked out", "节点已被标记为移出"],
  DRIVE_SLOW: ["A drive is slow", "硬盘响应缓慢"],
  METADATA_COPYING: ["A drive is getting a copy of the metadata", "正在向硬盘复制元数据"],
  DRIVE_DOWN: ["A drive is down", "硬盘离线"],
  DRIVE_OUT: ["A drive was marked out", "硬盘已被标记为移出"],
  DRIVE_INCOMPLETE: ["A drive may lack data", "硬盘可能缺少数据"],
  TENANT_KEY_ENDING: ["A tenant’s key is scheduled for deletion", "租户的密钥已计划删除"],
  LDAP_NOT_SYNCED: ["Users are not up to date with the directory", "用户未与目录同步"],
  OPENID_NOT_CHECKED: ["Users cannot be checked at the identity provider", "无法向身份提供方核验用户"],
  BLOCK_INDEX_STOPPED: ["The block index cannot be rewritten", "无法重写数据块索引"],
  CLOCK_JUMPED: ["The clock has jumped", "时钟发生跳变"],
  DRIVE_NEARLY_FULL: ["A drive is nearly full", "硬盘即将写满"],
  REPAIR_WAITING: ["Blocks wait for repair", "有数据块等待修复"],
  REPAIR_PAUSED: ["Background work is paused", "后台任务已暂停"],
  REBALANCE_STOPPED: ["A rebalance has stopped", "再平衡已停止"],
  REBUILD_WAITING: ["A rebuild waits for room", "重建正在等待可用空间"],
  JOB_SLOW: ["A job needs more than a week", "任务还需要一周以上"],
  JOB_FAILED_BLOCKS: ["A job failed on some blocks", "任务处理部分数据块时失败"],
  SETTINGS_DIFFER: ["Nodes are configured differently", "节点的配置不一致"],
  CLOCK_WRONG: ["A clock is wrong", "节点时钟不准"],
  AUDIT_FAILING: ["The audit log cannot be written", "无法写入审计日志"],
  AUDIT_LOST: ["Audit records were lost", "有审计记录丢失"],
  EVENTS_FAILING: ["Events cannot be delivered", "无法投递事件"],
  EVENTS_LOST: ["Events were lost", "有事件丢失"],
  BACKUP_FAILING: ["A backup cannot continue", "备份无法继续"],
  TIER_FAILING: ["A remote storage class fails", "远程存储类别出现故障"],
  TIER_MISMATCH: ["A remote is not as this cluster left it", "远程存储与本集群的记录不一致"],
  BACKUP_LAGGING: ["A backup is behind", "备份进度落后"],
  BACKUP_INCOMPLETE: ["Some objects are not backed up", "部分对象未备份"],
  BACKUP_GAP: ["A backup has missed some changes", "备份遗漏了部分变更"],
  BACKUP_CHECK_FAILED: ["A backup failed its verification or prune", "备份的校验或清理失败"],
  BACKUP_DRILL_FAILED: ["A restore drill failed", "恢复演练失败"],
  BACKUP_UNTESTED: ["A backup has had no recent drill", "备份近期未经过恢复演练"],
  MAIL_REFUSED: ["A mail to a user was refused", "发给用户的邮件被拒收"],
  MAIL_FAILING: ["Mail cannot be delivered", "邮件无法送达"],
  WEBHOOK_FAILING: ["Alarms do not reach the webhook", "告警无法送达 Webhook"],
  HEARTBEAT_FAILING: ["The heartbeat does not arrive", "心跳无法送达"],
  AUTHORITY_EXPIRES: ["The cluster's CA is due for rotation", "集群 CA 需要轮换"],
} as const;

type Code = keyof typeof TITLES;

const START_NODES = ["Start the nodes that are down.", "请启动离线的节点。"] as const;
const ADD_VOTERS = [
  "Add nodes until three with the metadata role are up.",
  "请添加节点，直到有三个带元数据角色的节点在线。",
] as const;
const FREE_METADATA = ["Free at least 128 MiB on that drive.", "请在该硬盘上释放至少 128 MiB 空间。"] as const;
const MEND_CHANNEL = [
  "Remove the cause, or correct the address. Delivery then continues by itself.",
  "请排除原因或更正地址，之后会自动继续发送。",
] as const;
const ADD_SPACE = ["Add drives or nodes, or delete data.", "请添加硬盘或节点，或删除数据。"] as const;

const REMEDIES = {
  DATA_UNAVAILABLE: [
    "Start the nodes and drives that are down. A scrub finds the affected objects.",
    "请启动离线的节点和硬盘。数据校验可找出受影响的对象。",
  ],
  OBJECTS_LOST: [
    "Unavailable objects return with their nodes and drives, so start those first. Restore damaged ones from a backup.",
    "暂不可用的对象会随节点和硬盘一同恢复，请先启动它们。已损坏的对象请从备份恢复。",
  ],
  METADATA_MISMATCH: [
    "Check the node's memory and drives, restart it, run a deep scrub, and acknowledge the alarm.",
    "请检查该节点的内存和硬盘，重启节点，执行深度校验，然后确认该告警。",
  ],
  GROUP_WITHOUT_LEADER: START_NODES,
  DATA_UNDERPROTECTED: [
    "A job re-encodes it. If a command is shown, run it.",
    "后台任务会重新编码这些数据。如下方有命令，请执行。",
  ],
  PROTECTION_BELOW_RULE: [
    "Add nodes in other failure domains, or re-encode the data. “cluster survive” only lowers the rule.",
    "请在其他故障域中添加节点，或重新编码数据。“cluster survive” 只会降低规则要求。",
  ],
  DATA_POORLY_SPREAD: ["A rebalance moves it.", "再平衡会重新分布这些数据。"],
  REDUNDANCY_UNKNOWN: ["Wait until the count has finished.", "请等待统计完成。"],
  METADATA_ONE_COPY: ["Make sure that another drive is up and has room.", "请确保另一块硬盘在线且有可用空间。"],
  METADATA_DEGRADED: START_NODES,
  METADATA_TWO_MEMBERS: ADD_VOTERS,
  METADATA_TOO_FEW_VOTERS: ADD_VOTERS,
  METADATA_COPY_FAILED: [
    "Restart the node with all its drives. If the copy fails again and the node has a sound one, replace the drive.",
    "请在所有硬盘就位后重启节点。如果副本再次失效，且节点还有完好的副本，请更换硬盘。",
  ],
  METADATA_COPY_SUSPENDED: FREE_METADATA,
  METADATA_DRIVE_FULL: FREE_METADATA,
  DRIVE_FULL: ADD_SPACE,
  DOMAIN_DOWN: [
    "Check its power and network, and start its nodes. Only if it is permanently lost, add its replacement and give it up.",
    "请检查其供电和网络，并启动其中的节点。仅当它已永久丢失时，才在添加替代节点后放弃它。",
  ],
  NODE_DOWN: [
    "Start it. Only if it is permanently lost, give it up, so that its data is rebuilt.",
    "请启动该节点。仅当它已永久丢失时才放弃它，以便重建其数据。",
  ],
  NODE_UNREACHABLE: [
    "Check its firewall, routes and MTU. It then returns by itself.",
    "请检查其防火墙、路由和 MTU。之后它会自动恢复。",
  ],
  LINK_BROKEN: ["Check the firewalls, routes and MTU at both ends.", "请检查两端的防火墙、路由和 MTU。"],
  DRIVE_SLOW: ["Check the drive. It returns by itself once it is fast.", "请检查该硬盘。速度恢复后，它会自动重新投入使用。"],
  DRIVE_DOWN: ["Replace it with an empty drive on the same node.", "请用同一节点上的空硬盘更换它。"],
  NODE_OUT: [
    "Start it, and undrain it if an operator gave it up. Remove it only if it is permanently lost.",
    "请启动该节点；如果它是被管理员放弃的，还需取消排空。仅当它已永久丢失时才将其移除。",
  ],
  DRIVE_OUT: ["Replace or remove it. If it is back, undrain it.", "请更换或移除该硬盘；如果已恢复，请取消排空。"],
  DRIVE_INCOMPLETE: ["Its node checks it and rebuilds what is missing.", "所在节点会检查该硬盘并重建缺失的数据。"],
  METADATA_COPYING: ["This ends by itself.", "此过程会自动结束。"],
  TENANT_KEY_ENDING: ["To keep the data, cancel the deletion and enable the key.", "如需保留数据，请取消删除并启用该密钥。"],
  LDAP_NOT_SYNCED: ["Remove the cause, then synchronize again.", "请排除原因，然后重新同步。"],
  OPENID_NOT_CHECKED: ["Remove the cause, and wait for the next check.", "请排除原因，然后等待下一次核验。"],
  BLOCK_INDEX_STOPPED: ["Run a scrub.", "请运行一次数据校验。"],
  CLOCK_JUMPED: ["Correct the clocks. Run the command only if the time is right.", "请校正时钟。仅当时间正确时才执行下方命令。"],
  DRIVE_NEARLY_FULL: ADD_SPACE,
  REPAIR_WAITING: ["They are repaired automatically while their drives are up.", "只要相关硬盘在线，系统会自动修复。"],
  REPAIR_PAUSED: ["Resume it, so that missing data is repaired.", "请恢复后台任务，以便修复缺失的数据。"],
  REBALANCE_STOPPED: ["Resume it or start it again, so that every shard is in its place.", "请恢复或重新开始，使所有分片就位。"],
  REBUILD_WAITING: ["Bring back what is down, add drives, or delete data.", "请恢复离线的节点或硬盘、添加硬盘，或删除数据。"],
  JOB_SLOW: [
    "Set the bandwidth of background work to max. Clients will be slower.",
    "请将后台任务的带宽设为 max。客户端会变慢。",
  ],
  JOB_FAILED_BLOCKS: ["Look at the job's findings, remove the cause, and run it again.", "请查看任务结果，排除原因后重新运行。"],
  SETTINGS_DIFFER: [
    "Give those nodes the value that all should have, and restart them.",
    "请为这些节点配置统一的值，然后重启它们。",
  ],
  CLOCK_WRONG: ["Enable time synchronization on that node.", "请在该节点上启用时间同步。"],
  AUDIT_FAILING: [
    "Check the node's log. Free disk space, or set audit.directory.",
    "请查看节点日志。释放磁盘空间，或设置 audit.directory。",
  ],
  AUDIT_LOST: [
    "Make sure that the node can write its audit log, then acknowledge the loss.",
    "请确保该节点可以写入审计日志，然后确认该告警。",
  ],
  MAIL_REFUSED: ["Correct the address. If it was an invitation, send it again.", "请更正地址。如果是邀请邮件，请重新发送。"],
  MAIL_FAILING: MEND_CHANNEL,
  WEBHOOK_FAILING: MEND_CHANNEL,
  HEARTBEAT_FAILING: MEND_CHANNEL,
  EVENTS_FAILING: ["Remove the cause. Delivery then continues by itself.", "请排除原因，之后投递会自动继续。"],
  EVENTS_LOST: ["Have the consumer list the bucket, then acknowledge the loss.", "请让接收方重新列出存储桶，然后确认该告警。"],
  BACKUP_FAILING: ["Remove the cause. The backup then continues by itself.", "请排除原因，之后备份会自动继续。"],
  TIER_FAILING: ["Check the remote's address, credentials and space.", "请检查远程存储的地址、凭据和空间。"],
  TIER_MISMATCH: ["Stop any copy of this cluster, then take the remote over.", "请停止本集群的所有克隆，再接管该远程存储。"],
  BACKUP_LAGGING: ["Check the target's speed and the node that runs the backup.", "请检查备份目标的速度和执行备份的节点。"],
  BACKUP_INCOMPLETE: ["Bring their drives back, or restore or delete these objects.", "请恢复相关硬盘，或恢复、删除这些对象。"],
  BACKUP_GAP: ["Times before and after the gap can be restored.", "缺口之前和之后的时间点仍可恢复。"],
  BACKUP_CHECK_FAILED: ["Verify the repository to see what is damaged.", "请校验备份仓库，查看损坏的内容。"],
  BACKUP_DRILL_FAILED: ["Remove the cause, and run the drill again.", "请排除原因后重新演练。"],
  BACKUP_UNTESTED: ["Run a drill.", "请执行一次恢复演练。"],
  AUTHORITY_EXPIRES: ["Rotate it. The nodes keep running.", "请轮换 CA，节点无需停机。"],
} as const satisfies Record<Code, unknown>;

/** The page with the buttons that help. */
const PLACES: Partial<Record<Code, "nodes" | "jobs">> = {
  DATA_UNAVAILABLE: "nodes",
  METADATA_MISMATCH: "jobs",
  DATA_UNDERPROTECTED: "jobs",
  METADATA_ONE_COPY: "nodes",
  METADATA_COPY_FAILED: "nodes",
  METADATA_TWO_MEMBERS: "nodes",
  METADATA_TOO_FEW_VOTERS: "nodes",
  DRIVE_FULL: "nodes",
  DOMAIN_DOWN: "nodes",
  NODE_DOWN: "nodes",
  NODE_UNREACHABLE: "nodes",
  LINK_BROKEN: "nodes",
  NODE_OUT: "nodes",
  DRIVE_SLOW: "nodes",
  DRIVE_DOWN: "nodes",
  DRIVE_OUT: "nodes",
  DRIVE_NEARLY_FULL: "nodes",
  REBUILD_WAITING: "nodes",
  REPAIR_PAUSED: "jobs",
  JOB_SLOW: "jobs",
  JOB_FAILED_BLOCKS: "jobs",
};

const title = defineTexts(TITLES);
const remedy = defineTexts(REMEDIES);
const isKnown = (code: string): code is Code => Object.hasOwn(TITLES, code);

/** A leader with a later version may report codes that this node does not know. They appear in the server's words. */
export function explain(code: string, action: string) {
  const command = /(?:gabion admin|systemctl) [^;]+/.exec(action)?.[0];
  if (!isKnown(code)) return { title: code, remedy: action, command, place: undefined };
  return { title: title(code), remedy: remedy(code), command, place: PLACES[code] };
}
