// The steps that change a node's own configuration, which no API can do. Each dialog says what to enter there.
import { server } from "../api/session";
import { Checkbox, Copyable, Dialog, Notice, TextField, useDraft } from "../kit";
import { t } from "./texts";

function parseOrigin(typed: string): URL | undefined {
  try {
    const url = new URL(typed.includes("://") ? typed : `https://${typed}`);
    return /^https:\/\/[\w.:[\]-]+\/$/.test(url.href) ? url : undefined;
  } catch {
    return undefined;
  }
}

export function AddressDialog({ onClose }: { onClose: () => void }) {
  const [{ typed, proxied }, bind] = useDraft({ typed: server.value?.web_url ?? "", proxied: true });
  const url = parseOrigin(typed.trim());
  const transport = proxied
    ? 'trusted_proxies = ["127.0.0.1"]'
    : `listen = "0.0.0.0:${url?.port || 443}"\n\n[tls]\ncertificate = "/etc/gabion/tls/chain.pem"\nkey = "/etc/gabion/tls/key.pem"`;
  return (
    <Dialog title={t("address")} onClose={onClose}>
      <TextField label={t("addressField")} placeholder="https://files.example.com" {...bind("typed")} />
      <Checkbox label={t("proxied")} {...bind("proxied")} />
      {url ? (
        <>
          <p>{t("addressSettings")}</p>
          <Copyable text={`${transport}\n\n[web]\nurl = "${url.origin}"`} />
        </>
      ) : (
        typed && <Notice tone="warning">{t("badAddress")}</Notice>
      )}
    </Dialog>
  );
}

export const MasterKeyDialog = ({ onClose }: { onClose: () => void }) => (
  <Dialog title={t("masterKey")} onClose={onClose}>
    <Notice tone="warning">{t("keyWarning")}</Notice>
    <ol class="stack tight">
      <li>{t("keyCopy")}</li>
      <li>{t("keyVariable")}</li>
      <li>{t("keyDelete")}</li>
      <li>
        <a href="#/cluster/keys">{t("keyRotate")}</a>
      </li>
    </ol>
  </Dialog>
);
