// The steps that change a node's own configuration, which no API can do. Each dialog says what to enter there.
import { server } from "../api/session";
import { CurrentExposure } from "../cluster/exposure";
import { Copyable, Dialog, Notice, Select, TextField, useDraft } from "../kit";
import { t } from "./texts";

function parseOrigin(typed: string): URL | undefined {
  try {
    const url = new URL(typed.includes("://") ? typed : `https://${typed}`);
    return /^https:\/\/[\w.:[\]-]+\/$/.test(url.href) ? url : undefined;
  } catch {
    return undefined;
  }
}

const CERTIFICATES = ["letsEncrypt", "proxied", "ownCertificate"] as const;
type Certificate = (typeof CERTIFICATES)[number];

/** Let's Encrypt certifies neither IP addresses nor the names of a private network. */
const isPublicName = (host: string) => /\.[a-z][\w-]+$/.test(host) && !/\.(local|localhost|lan|internal|home\.arpa)$/.test(host);

/** In TOML, `top` would become part of a table if it followed one. */
function settingsFor(url: URL, certificate: Certificate) {
  const web = `[web]\nurl = "${url.origin}"`;
  if (certificate === "proxied") return { top: 'trusted_proxies = ["127.0.0.1"]', tables: web };
  const top = `listen = "0.0.0.0:${url.port || 443}"`;
  if (certificate === "ownCertificate")
    return { top, tables: `${web}\n\n[tls]\ncertificate = "/etc/gabion/tls/chain.pem"\nkey = "/etc/gabion/tls/key.pem"` };
  const acme = `directory = "https://acme-v02.api.letsencrypt.org/directory"\nnames = ["${url.hostname}"]\nterms_agreed = "yes"`;
  return { top, tables: `${web}\n\n[tls]\nredirect_listen = "0.0.0.0:80"\n\n[acme]\n${acme}` };
}

function Settings({ url, certificate }: { url: URL; certificate: Certificate }) {
  const isAcme = certificate === "letsEncrypt";
  if (isAcme && !isPublicName(url.hostname)) return <Notice tone="warning">{t("needsPublicName")}</Notice>;
  const { top, tables } = settingsFor(url, certificate);
  return (
    <>
      {isAcme && <p>{t("acmeNeeds", { host: url.hostname, port: url.port || "443" })}</p>}
      <p>{t("topSetting")}</p>
      <Copyable text={top} />
      <p>{t("tableSettings")}</p>
      <Copyable text={tables} />
      {isAcme && <p class="muted small">{t("acmeNotes")}</p>}
    </>
  );
}

export function AddressDialog({ onClose }: { onClose: () => void }) {
  const [{ typed, certificate }, bind] = useDraft({
    typed: server.value?.web_url ?? "",
    certificate: "letsEncrypt" as Certificate,
  });
  const url = parseOrigin(typed.trim());
  return (
    <Dialog title={t("address")} onClose={onClose}>
      <TextField label={t("addressField")} placeholder="https://files.example.com" {...bind("typed")} />
      <Select label={t("certificate")} options={CERTIFICATES.map((one) => [one, t(one)])} {...bind("certificate")} />
      {url ? <Settings {...{ url, certificate }} /> : typed && <Notice tone="warning">{t("badAddress")}</Notice>}
    </Dialog>
  );
}

export const TheftDialog = ({ onClose }: { onClose: () => void }) => (
  <Dialog title={t("theft")} onClose={onClose}>
    <CurrentExposure />
  </Dialog>
);
