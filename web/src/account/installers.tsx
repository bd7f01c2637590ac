// The installers of the sync client that the operator offers.
import { Download } from "lucide";
import { send, sendJson, type Transport } from "../api/http";
import { session } from "../api/session";
import { Button, formatBytes, Loaded, Name, Notice, useLoad } from "../kit";
import { t } from "./connect_texts";

interface Installer {
  name: string;
  system: string;
  bytes: number;
}

/** A plain link would lack the session's key. */
async function download(name: string) {
  const transport: Transport = async (url, init) => {
    const response = await fetch(url, init);
    if (!response.ok) return response;
    const href = URL.createObjectURL(await response.blob());
    Object.assign(document.createElement("a"), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
    return new Response();
  };
  await send("GET", `installers/${encodeURIComponent(name)}`, { transport });
}

export function Installers({ system }: { system: string }) {
  const loaded = useLoad((signal) => sendJson<{ items: Installer[] }>("GET", "installers", { signal }), []);
  return (
    <Loaded of={loaded}>
      {({ items }) => {
        const offered = items.filter((one) => one.system === system);
        if (offered.length === 0) return <Notice>{t(session.value?.operator ? "offerInstaller" : "askForInstaller")}</Notice>;
        return offered.map(({ name, bytes }) => (
          <div class="row" key={name}>
            <Button icon={Download} onClick={() => download(name)}>
              {t("download")}
              <span class="unseen"> {name}</span>
            </Button>
            <span>
              <Name>{name}</Name> <span class="muted">{formatBytes(bytes)}</span>
            </span>
          </div>
        ));
      }}
    </Loaded>
  );
}
