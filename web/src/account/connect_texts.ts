import { defineTexts } from "../i18n";

export const t = defineTexts({
  title: ["Connect a device", "连接设备"],
  system: ["System", "系统"],
  notPublic: [
    "Other devices need a public HTTPS address. Ask your administrator to set one.",
    "其他设备需要通过公开的 HTTPS 地址连接，请联系管理员设置。",
  ],
  sync: ["Sync a folder", "同步文件夹"],
  syncHint: ["To work offline, install the sync client.", "如需离线工作，请安装同步客户端。"],
  download: ["Download", "下载"],
  askForInstaller: [
    "This server offers no installer for this system. Ask the administrator who gave you your account.",
    "此服务器未提供适用于该系统的安装程序。请向为你开通账户的管理员索取。",
  ],
  offerInstaller: [
    "No installer is offered for this system. Put one into a directory on the server, and name that in the setting web.installers.",
    "尚未提供适用于该系统的安装程序。请将其放入服务器上的某个目录，并在 web.installers 设置中指定该目录。",
  ],
  startClient: ["Then start Gabion Sync, and enter this address.", "然后启动 Gabion Sync，并输入此地址。"],
  nextcloud: ["Use Nextcloud’s app", "使用 Nextcloud 的应用"],
  nextcloudComputer: [
    "It syncs a folder. With this server, it is a preview on Windows and Macs.",
    "它可同步文件夹。在 Windows 和 Mac 上与此服务器配合使用尚属预览。",
  ],
  nextcloudPhone: [
    "It opens your files and uploads photos. With this server, it is a preview.",
    "它可打开文件并上传照片。与此服务器配合使用尚属预览。",
  ],
  nextcloudSteps: [
    "Install the free Nextcloud app, choose Log in, and enter this address.",
    "安装免费的 Nextcloud 应用，选择“登录”，然后输入此地址。",
  ],
  phoneName: ["Name of the phone", "手机名称"],
  showCode: ["Show a QR code", "显示二维码"],
  showCodeHint: ["Or scan a QR code on the app’s login screen.", "也可以在应用的登录界面扫描二维码。"],
  loginCode: ["QR code for Nextcloud’s app", "用于 Nextcloud 应用的二维码"],
  loginCodeWarning: [
    "Scan this in the app. It holds a password for your files, so let nobody else see it. You can sign the phone out under My account.",
    "请在应用内扫码。二维码包含可访问你文件的密码，请勿让他人看到。可在“我的账户”中让该手机退出登录。",
  ],
  inApp: ["Open your files in an app", "在应用中打开文件"],
  macOS: [
    "In Finder, choose Go > Connect to Server, and enter this address.",
    "在访达中选择“前往 > 连接服务器”，然后输入此地址。",
  ],
  Windows: [
    "In Explorer, choose This PC > Map network drive, and enter this address.",
    "在资源管理器中选择“此电脑 > 映射网络驱动器”，然后输入此地址。",
  ],
  Linux: ["In GNOME Files, press Ctrl+L and enter this address.", "在 GNOME 文件中按 Ctrl+L，然后输入此地址。"],
  iOS: [
    "On an iPhone or iPad, install an app that supports WebDAV, and add a server with this address.",
    "在 iPhone 或 iPad 上安装支持 WebDAV 的应用，并用此地址添加服务器。",
  ],
  Android: [
    "Install a file manager that supports WebDAV, and add a server with this address.",
    "安装支持 WebDAV 的文件管理器，并用此地址添加服务器。",
  ],
  address: ["Address", "地址"],
  user: ["User name", "用户名"],
  password: ["App password", "应用密码"],
  name: ["Name of the device", "设备名称"],
  create: ["Create an app password", "生成应用密码"],
  createHint: [
    "Your usual password does not work in apps. Each device gets its own.",
    "应用不能使用你的登录密码，每台设备都有专用密码。",
  ],
  shownOnce: [
    "The password is shown only once. You can sign the device out under My account.",
    "密码只显示这一次。可在“我的账户”中让该设备退出登录。",
  ],
  davOff: ["WebDAV is turned off by the server’s setting disk.webdav.", "服务器的 disk.webdav 设置已关闭 WebDAV。"],
  phone: ["Continue on a phone", "在手机上继续"],
  phoneHint: [
    "Scan this to open the page there. For an icon, choose Add to Home Screen in the phone's browser.",
    "扫码即可在手机上打开此页面。在手机浏览器中选择“添加到主屏幕”可创建图标。",
  ],
  qrCode: ["QR code of this page", "此页面的二维码"],
});
