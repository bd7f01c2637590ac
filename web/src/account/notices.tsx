// The user's mail address, and which notices go there.
import { useEffect } from "preact/hooks";
import { sendJson } from "../api/http";
import { loadSession, type Session } from "../api/session";
import { defineTexts, language } from "../i18n";
import { attempt, Badge, Button, Card, Checkbox, FormDialog, Loaded, Name, TextField } from "../kit";
import { common, navigate, openDialog, route, toast, useDraft, useLoad } from "../kit";

const t = defineTexts({
  title: ["Email", "邮件"],
  hint: ["For notices, and for a forgotten password.", "用于接收通知和找回密码。"],
  directoryHint: ["For notices.", "用于接收通知。"],
  none: ["No address", "未设置地址"],
  unconfirmed: ["Open the link in the email to confirm it", "请打开邮件中的链接进行确认"],
  confirmed: ["Your address is confirmed", "邮箱地址已确认"],
  change: ["Change address", "修改地址"],
  address: ["Email address", "邮箱地址"],
  addressHint: ["It gets a link to confirm it. Leave it empty to remove it.", "此地址会收到确认链接。留空则删除地址。"],
  password: ["Your password", "你的密码"],
  shares: ["When something is shared with me", "有人与我共享内容时"],
  uploads: ["When files arrive through my upload links", "我的上传链接收到文件时"],
  quota: ["When storage is nearly full", "存储空间即将用完时"],
});

const KINDS = ["shares", "uploads", "quota"] as const;
type Contact = { address: string; confirmed: boolean } & Record<(typeof KINDS)[number], boolean>;

const change = (body: object) => sendJson<Contact>("POST", "contact", { body });

function AddressDialog({ address, hasPassword, onClose }: { address: string; hasPassword: boolean; onClose: () => void }) {
  const [draft, bind] = useDraft({ address, password: "" });
  const save = () => change({ ...draft, language: language.value }).then(loadSession);
  return (
    <FormDialog title={t("change")} submit={common("save")} onSubmit={save} onClose={onClose}>
      <TextField label={t("address")} hint={t("addressHint")} autocomplete="email" {...bind("address")} />
      {hasPassword && (
        <TextField label={t("password")} type="password" autocomplete="current-password" required {...bind("password")} />
      )}
    </FormDialog>
  );
}

export function Notices({ session }: { session: Session }) {
  const loaded = useLoad((signal) => sendJson<Contact>("GET", "contact", { signal }), []);
  const [, verb, code] = route.value.path;
  useEffect(() => {
    if (verb !== "confirm") return;
    navigate("#/account", true);
    void attempt(async () => {
      await sendJson("POST", "contact/confirm", { body: { code } });
      toast(t("confirmed"));
      loaded.reload();
    });
  }, [code]);
  const hasPassword = session.method === "password";
  const edit = (address: string) =>
    void openDialog((close) => <AddressDialog {...{ address, hasPassword }} onClose={close} />).then(loaded.reload);
  return (
    <Card title={t("title")} subtitle={t(hasPassword ? "hint" : "directoryHint")}>
      <Loaded of={loaded}>
        {(contact) => (
          <>
            <div class="row">
              <span class="grow">
                {contact.address ? <Name>{contact.address}</Name> : <Badge>{t("none")}</Badge>}{" "}
                {contact.address && !contact.confirmed && <Badge tone="warning">{t("unconfirmed")}</Badge>}
              </span>
              <Button onClick={() => edit(contact.address)}>{t("change")}</Button>
            </div>
            {contact.address &&
              KINDS.map((kind) => (
                <Checkbox
                  key={kind}
                  label={t(kind)}
                  value={contact[kind]}
                  onChange={(wanted) => void attempt(() => change({ [kind]: wanted })).then(loaded.reload)}
                />
              ))}
          </>
        )}
      </Loaded>
    </Card>
  );
}
