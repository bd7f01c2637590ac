import { defineTexts } from "../i18n";

export const t = defineTexts({
  signIn: ["Sign in", "登录"],
  user: ["User name", "用户名"],
  password: ["Password", "密码"],
  tenant: ["Tenant", "租户"],
  code: ["One-time code", "动态验证码"],
  codeHint: ["If you use one", "未启用则留空"],
  rootHint: [
    "To sign in as root, enter the access key as the user name and the secret key as the password.",
    "以 root 身份登录时，用户名填访问密钥 ID，密码填秘密访问密钥。",
  ],
  failed: [
    "Sign-in failed. Check the user name, password and tenant, and the code if you use one.",
    "登录失败。请检查用户名、密码和租户；如已启用两步验证，还需输入验证码。",
  ],
  tooMany: ["Too many attempts. Wait five minutes and try again.", "尝试次数过多。请五分钟后再试。"],
  withProvider: ["Continue with {name}", "使用 {name} 登录"],
  or: ["or", "或"],
  providerRefused: ["The identity provider refused the sign-in: {reason}", "身份提供商拒绝了登录：{reason}"],
  foreignReturn: [
    "This sign-in was not started in this tab. Please start again.",
    "此次登录不是从当前标签页发起的。请重新登录。",
  ],
  needsTls: ["This address is not encrypted", "此地址未加密"],
  howToEncrypt: [
    "For HTTPS, the operator sets tls.certificate and tls.key, or trusted_proxies if a proxy has the certificate.",
    "要使用 HTTPS，运维人员需设置 tls.certificate 和 tls.key；如果证书在代理上，则需设置 trusted_proxies。",
  ],
  needsTlsHint: [
    "Passwords are accepted only over HTTPS, or from the server itself. In a trusted network, the operator can allow plain HTTP with:",
    "服务器只接受通过 HTTPS 或从本机提交的密码。在可信网络中，运维人员可用以下参数允许 HTTP：",
  ],
  insecure: [
    "This connection is not encrypted. Others in the network can read your password.",
    "此连接未加密，网络中的其他人可能看到你的密码。",
  ],
  choosePassword: ["Choose a new password", "设置新密码"],
  mustChange: ["Your password is temporary or has expired.", "你的密码是临时密码或已过期。"],
  oldPassword: ["Current password", "当前密码"],
  newPassword: ["New password", "新密码"],
  repeatPassword: ["New password again", "再次输入新密码"],
  passwordsDiffer: ["The two new passwords are not the same.", "两次输入的新密码不一致。"],
  changePassword: ["Change password", "修改密码"],
  signOut: ["Sign out", "退出登录"],
  licenses: ["Licenses", "开源许可"],
  unsent: [
    "Your session ended, and {count} file is not uploaded yet|Your session ended, and {count} files are not uploaded yet",
    "会话已结束，还有 {count} 个文件未上传",
  ],
  unsentHint: [
    "Sign in again without reloading this page, and the upload continues.",
    "请不要刷新此页面，重新登录后上传会继续。",
  ],
  unsentWithProvider: [
    "Keep this page open and sign in again in another tab. The upload then continues here.",
    "请保持此页面打开，并在另一个标签页中重新登录，上传会在此处继续。",
  ],
  endDevices: ["Also sign out my devices", "同时让我的设备退出登录"],
  endDevicesHint: [
    "Computers that sync keep their access otherwise. Choose this if somebody else may know your password.",
    "否则，正在同步的电脑仍可继续访问。如果密码可能已泄露，请勾选此项。",
  ],
  devicesRemain: [
    "The password is changed, but not every device was signed out. Do that under My account. {reason}",
    "密码已修改，但部分设备未能退出登录，请在“我的账户”中处理。{reason}",
  ],
  directoryDown: [
    "Your organization's directory cannot be reached. Try again later.",
    "暂时无法连接单位的目录服务，请稍后再试。",
  ],
  useRecoveryCode: ["Use a recovery code", "使用恢复码"],
  recoveryCode: ["Recovery code", "恢复码"],
  orRecoveryCode: ["From your authenticator app, or a recovery code.", "输入验证器应用中的验证码，或一个恢复码。"],

  welcome: ["Welcome", "欢迎"],
  welcomeHint: ["Choose the password for this account.", "请为此账户设置密码。"],
  setAndSignIn: ["Set password and sign in", "设置密码并登录"],
  passwordSet: ["Your password is set.", "密码已设置。"],
  linkGone: ["This link no longer works", "此链接已失效"],
  linkGoneHint: [
    "It has expired or was already used. Ask your administrator for a new one.",
    "链接已过期或已被使用。请向管理员索取新链接。",
  ],

  signInForDevice: ["Sign in to connect your device.", "登录后即可连接你的设备。"],
  connectDevice: ["Connect a device", "连接设备"],
  deviceGets: ["The device will be able to read and change the files of {user}.", "该设备将可以读取和修改 {user} 的文件。"],
  rootHasNoDevices: ["You are signed in as root. Devices belong to users.", "你当前以 root 身份登录，而设备只能属于用户。"],
  deviceWarning: [
    "Enter only a code that your own device shows. A code from somebody else gives that person your files.",
    "只输入你自己的设备上显示的代码。输入他人提供的代码，对方就能访问你的文件。",
  ],
  deviceCode: ["Code on the device", "设备上的代码"],
  wrongDeviceCode: ["This code differs from the one on the device.", "此代码与设备上显示的不一致。"],
  deviceName: ["Name of the device", "设备名称"],
  approve: ["Connect", "连接"],
  otherUser: ["Switch user", "切换用户"],
  approved: ["The device is approved", "设备已获批准"],
  approvedHint: ["It finishes signing in by itself. You can close this page.", "设备会自动完成登录，你可以关闭此页面。"],
  toAccount: ["My account", "我的账户"],
});
