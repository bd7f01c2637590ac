import { defineTexts } from "../i18n";

export const t = defineTexts({
  keys: ["Encryption keys", "加密密钥"],

  theft: ["Stolen drives", "硬盘失窃"],
  exposureUnknown: ["What a stolen drive reveals is not known yet.", "尚不能确定硬盘失窃会泄露哪些内容。"],
  revealsNothing: ["A single stolen drive reveals no content, names or keys.", "单块硬盘失窃不会泄露内容、名称或密钥。"],
  saveCode: [
    "On the node, print the recovery code, and save it away from that machine.",
    "在该节点上显示恢复码，并将其保存在这台机器之外。",
  ],
  confirmCode: [
    "Then type it from where you saved it. From then on, the data is lost if you lose both the system disk and the code.",
    "然后照着保存的副本输入恢复码。此后，如果系统盘和恢复码同时丢失，数据将无法恢复。",
  ],
  addDevice: [
    "The node's key has no other place than its drives. Keep the system, or a container's /state, on another device, or use Vault or manual unsealing.",
    "节点的密钥只能保存在数据盘上。请把系统（或容器的 /state）放在其他设备上，或使用 Vault 或手动解封。",
  ],
  separateDevices: [
    "Put each drive, and a master key file if you use one, on a device of its own.",
    "一个设备上就有解密所需的全部信息。请让每块硬盘以及主密钥文件（如有）各用独立的设备。",
  ],
  finishUpgrade: [
    "Finish the upgrade. Bring back, replace or remove drives that are absent.",
    "硬盘上的名称尚未加密。请完成升级，并恢复、更换或移除缺失的硬盘。",
  ],
  converting: ["The drives are being encrypted in the background.", "正在后台加密硬盘，完成前仍可能泄露名称。"],

  masterKey: ["Master key", "主密钥"],
  masterKeyHint: [
    "It protects all other keys. Without it, the data cannot be read.",
    "主密钥保护其他所有密钥，丢失后数据将无法读取。",
  ],
  identifier: ["Identifier", "标识"],
  rotateMaster: ["Rotate the master key", "轮换主密钥"],
  rotateMasterHint: [
    "Clients continue meanwhile. At the end, temporary credentials expire and every browser is signed out, including this one.",
    "轮换期间客户端不受影响。结束时临时凭证将失效，所有浏览器（包括当前浏览器）都需要重新登录。",
  ],
  copyNewKey: [
    "The new key is stored where the old one was. If you keep a copy of the key, make a new copy afterwards.",
    "新密钥将保存在旧密钥所在的位置。如果你保留了密钥副本，请在轮换后重新备份。",
  ],
  supplyNewKey: [
    "Save the new key first: nodes need it at their next start, in GABION_MASTER_KEY or to be unsealed. Until the rotation ends, they need the new key, a space, and the old key.",
    "请先妥善保存新密钥：节点下次启动时需通过 GABION_MASTER_KEY 或解封操作获得它。轮换结束前，需依次提供新密钥、一个空格和旧密钥。",
  ],
  newMasterKey: ["New master key", "新的主密钥"],
  newMasterKeyHint: ["64 hexadecimal digits, as from: openssl rand -hex 32", "64 位十六进制数字，可用 openssl rand -hex 32 生成"],
  repeatKey: ["Repeat the key", "再次输入密钥"],
  keysDiffer: ["The two keys differ.", "两次输入的密钥不一致。"],
  needsTls: [
    "The key would be sent unencrypted. Open the console with https://, or on a node at localhost.",
    "密钥将以明文发送。请通过 https:// 打开控制台，或在节点上通过 localhost 打开。",
  ],
  rotating: ["The master key is being rotated", "正在轮换主密钥"],
  waitsFor: ["Waiting for {nodes}.", "正在等待 {nodes}。"],

  tenantKeys: ["Keys of the tenants", "租户的密钥"],
  tenantKeysHint: ["A tenant gets its default key when it first stores data.", "租户首次存储数据时会获得默认密钥。"],
  noKeys: ["No keys yet", "暂无密钥"],
  newKey: ["New key", "新建密钥"],
  tenant: ["Tenant", "租户"],
  nameHint: ["Clients select the key with SSE-KMS.", "客户端通过 SSE-KMS 选用此密钥。"],
  state: ["State", "状态"],
  version: ["Version", "版本"],
  older: ["Older versions in use", "仍在使用的旧版本"],
  buckets: ["Buckets", "存储桶"],
  internal: ["Internal", "内部"],
  enabled: ["Enabled", "已启用"],
  disabled: ["Disabled", "已停用"],
  destroyed: ["Destroyed", "已销毁"],
  deletionOn: ["Deletion on {date}", "{date}删除"],
  rewrapping: ["Data keys are being rewrapped: {done} so far.", "正在重新封装数据密钥：已完成 {done} 个。"],
  actionOn: ["{action}: {name}", "{action}：{name}"],
  rotate: ["Rotate", "轮换"],
  "rotate hint": [
    "New data gets a new version of the key. Existing data keys are rewrapped in the background; no data moves.",
    "新数据将使用密钥的新版本。现有数据密钥在后台重新封装，不迁移数据。",
  ],
  enable: ["Enable", "启用"],
  "enable hint": ["Data under this key can be read and written again.", "此密钥下的数据将恢复读写。"],
  disable: ["Disable", "停用"],
  "disable hint": [
    "Nobody can read or write data under this key until you enable it.",
    "重新启用前，任何人都无法读写此密钥下的数据。",
  ],
  delete: ["Schedule deletion", "计划删除"],
  "delete hint": [
    "The key is disabled now and destroyed in {days} days. All data under it is then permanently lost.",
    "密钥将立即停用，并在 {days} 天后销毁。届时其下的所有数据将永久丢失。",
  ],
  "cancel-deletion": ["Keep the key", "保留密钥"],
  "cancel-deletion hint": [
    "The deletion is cancelled. The key stays disabled until you enable it.",
    "取消删除。重新启用前，密钥仍处于停用状态。",
  ],
});
