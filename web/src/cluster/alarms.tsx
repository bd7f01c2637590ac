// Where alarms are sent: the mail server, the webhook and the heartbeat.
import type { ComponentChildren } from "preact";
import { loadSession } from "../api/session";
import type * as Admin from "../generated/admin";
import { defineTexts } from "../i18n";
import { Badge, Button, Card, Checkbox, FormDialog, Loaded, Name, Notice, Page, Select, TextArea, TextField } from "../kit";
import { common, openDialog, toast, useDraft, useLoad } from "../kit";
import { commandLine, confirmAction, ServerText } from "./action";
import { get, post } from "./api";

const t = defineTexts({
  title: ["Alarms", "告警"],
  hint: ["A problem that lasts is reported here, and so is its end.", "持续存在的问题及其解除都会发送到这里。"],
  mail: ["Email", "邮件"],
  mail_hint: ["Also for invitations, forgotten passwords and notices to users.", "也用于邀请、找回密码和发给用户的通知。"],
  webhook: ["Webhook", "Webhook"],
  webhook_hint: ["Slack, ntfy, DingTalk, WeCom, Feishu, or plain JSON.", "支持 Slack、ntfy、钉钉、企业微信、飞书或普通 JSON。"],
  heartbeat: ["Heartbeat", "心跳"],
  heartbeat_hint: [
    "A server that is off cannot report. A monitoring service can tell you when its requests stop.",
    "服务器关机后无法发出告警。监控服务可以在心跳请求停止时通知你。",
  ],
  off: ["Not set up", "未设置"],
  setUp: ["Set up", "设置"],
  change: ["Change", "修改"],
  remove: ["Stop using: {name}", "停用：{name}"],
  removeHint: ["Nothing more is sent this way.", "此后不再通过这种方式发送任何消息。"],
  test: ["Send a test", "发送测试"],
  tested: ["A test was sent", "测试已发送"],
  save: ["Test and save", "测试并保存"],
  server: ["Mail server", "邮件服务器"],
  serverHint: ["Port 465 uses TLS at once, and the others STARTTLS.", "465 端口直接使用 TLS，其他端口使用 STARTTLS。"],
  from: ["Sender's address", "发件人地址"],
  to: ["Send alarms to", "告警收件人"],
  toHint: ["Separate addresses with commas.", "多个地址用逗号分隔。"],
  user: ["User name", "用户名"],
  password: ["Password", "密码"],
  noTls: ["This is a relay without TLS, in a trusted network", "这是可信网络中不支持 TLS 的中继服务器"],
  ca: ["Private CA, in PEM (optional)", "私有 CA，PEM 格式（可选）"],
  url: ["URL", "URL"],
  format: ["Service", "服务"],
  byUrl: ["Recognize it by the URL", "根据 URL 识别"],
  dingtalk: ["DingTalk", "钉钉"],
  wecom: ["WeCom", "企业微信"],
  feishu: ["Feishu or Lark", "飞书或 Lark"],
  secret: ["Access token or signing secret (optional)", "访问令牌或签名密钥（可选）"],
});

interface DialogProps {
  stored: Admin.AlarmChannels;
  onClose: () => void;
}

const tested = () => toast(t("tested"));

function MailDialog({ stored: { mail }, onClose }: DialogProps) {
  const [draft, bind] = useDraft({
    server: mail?.server ?? "",
    from: mail?.from ?? "",
    to: mail?.to.join(", ") ?? "",
    user: mail?.user ?? "",
    password: "",
    noTls: mail?.noTls ?? false,
    ca: "",
  });
  const save = () => {
    const to = draft.to.split(/[,;，；]/).filter((one) => one.trim());
    return post("alarms/mail", { ...draft, to, ...(draft.noTls && { user: "", password: "" }) }).then(tested);
  };
  return (
    <FormDialog title={t("mail")} submit={t("save")} onSubmit={save} onClose={onClose}>
      <TextField label={t("server")} hint={t("serverHint")} placeholder="mail.example.com:587" required {...bind("server")} />
      <TextField label={t("from")} required {...bind("from")} />
      <TextField label={t("to")} hint={t("toHint")} required {...bind("to")} />
      <Checkbox label={t("noTls")} {...bind("noTls")} />
      {!draft.noTls && (
        <>
          <TextField label={t("user")} {...bind("user")} />
          <TextField label={t("password")} type="password" autocomplete="new-password" {...bind("password")} />
          <TextArea label={t("ca")} rows={2} {...bind("ca")} />
        </>
      )}
    </FormDialog>
  );
}

function WebhookDialog({ onClose }: DialogProps) {
  const [draft, bind] = useDraft({ target: "", format: "", secret: "" });
  const formats: [string, string][] = [
    ["", t("byUrl")],
    ["json", "JSON"],
    ["slack", "Slack"],
    ["ntfy", "ntfy"],
    ["dingtalk", t("dingtalk")],
    ["wecom", t("wecom")],
    ["feishu", t("feishu")],
  ];
  const save = () => post("alarms/webhook", draft).then(tested);
  return (
    <FormDialog title={t("webhook")} submit={t("save")} onSubmit={save} onClose={onClose}>
      <TextField label={t("url")} type="url" required {...bind("target")} />
      <Select label={t("format")} options={formats} {...bind("format")} />
      <TextField label={t("secret")} type="password" autocomplete="new-password" {...bind("secret")} />
    </FormDialog>
  );
}

function HeartbeatDialog({ onClose }: DialogProps) {
  const [draft, bind] = useDraft({ target: "" });
  const save = () => post("alarms/heartbeat", draft).then(tested);
  return (
    <FormDialog title={t("heartbeat")} submit={t("save")} onSubmit={save} onClose={onClose}>
      <TextField label={t("url")} type="url" required {...bind("target")} />
    </FormDialog>
  );
}

const DIALOGS = { mail: MailDialog, webhook: WebhookDialog, heartbeat: HeartbeatDialog };

interface ChannelProps {
  name: keyof typeof DIALOGS;
  stored: Admin.AlarmChannels;
  changed: () => void;
  /** Absent if it is not set up. */
  children?: ComponentChildren;
}

function Channel({ name, stored, changed, children }: ChannelProps) {
  const Editor = DIALOGS[name];
  const edit = () => void openDialog((close) => <Editor stored={stored} onClose={close} />).then(changed);
  const remove = () =>
    confirmAction({
      title: t("remove", { name: t(name) }),
      explanation: t("removeHint"),
      submit: common("remove"),
      danger: true,
      command: commandLine("alarm", "rm", name),
      run: () => post("alarms/{channel}/remove", undefined, name).then(changed),
    });
  return (
    <Card title={t(name)} subtitle={t(`${name}_hint`)}>
      <div class="row">
        <span class="grow">{children ?? <Badge>{t("off")}</Badge>}</span>
        <Button onClick={edit}>{t(children ? "change" : "setUp")}</Button>
        {children && <Button onClick={remove}>{common("remove")}</Button>}
      </div>
    </Card>
  );
}

export function AlarmChannels() {
  const loaded = useLoad(() => get("alarms"), []);
  // The session says whether users get mail.
  const changed = () => void loadSession().then(loaded.reload);
  return (
    <Loaded of={loaded}>
      {(stored) => (
        <>
          {stored.notes.map((note) => (
            <Notice key={note} tone="warning">
              <ServerText>{note}</ServerText>
            </Notice>
          ))}
          <Channel name="mail" {...{ stored, changed }}>
            {stored.mail && <Name>{`${stored.mail.server} → ${stored.mail.to.join(", ")}`}</Name>}
          </Channel>
          <Channel name="webhook" {...{ stored, changed }}>
            {stored.webhook && <Name>{`${stored.webhook} (${stored.webhookFormat})`}</Name>}
          </Channel>
          <Channel name="heartbeat" {...{ stored, changed }}>
            {stored.heartbeat && <Name>{stored.heartbeat}</Name>}
          </Channel>
        </>
      )}
    </Loaded>
  );
}

export function AlarmsPage() {
  const test = <Button onClick={() => post("alarms/test", undefined).then(tested)}>{t("test")}</Button>;
  return (
    <Page title={t("title")} subtitle={t("hint")} actions={test}>
      <AlarmChannels />
    </Page>
  );
}
