// The public page of a share link. It is served on the S3 port, and knows nothing of sessions or accounts.
import { LockKeyhole, Unlink } from "lucide";
import { type ComponentChildren, render } from "preact";
import { useState } from "preact/hooks";
import { Form, Icon, type IconNode, Loaded, Logo, Overlays, Preferences, TextField, useLoad } from "../kit";
import { Tray } from "../upload/tray";
import { Inbox, SharedFile, SharedFolder } from "./pages";
import { t } from "./texts";
import { loadInfo, unlock } from "./visit";
import "./link.css";

function Gate({ icon, title, hint, children }: { icon: IconNode; title: string; hint: string; children?: ComponentChildren }) {
  return (
    <div class="card link-gate">
      <div class="empty">
        <Icon of={icon} />
        <h1>{title}</h1>
        <p class="muted">{hint}</p>
      </div>
      {children}
    </div>
  );
}

function Locked({ reload }: { reload: () => void }) {
  const [code, setCode] = useState("");
  return (
    <Gate icon={LockKeyhole} title={t("codeTitle")} hint={t("codeHint")}>
      <Form submit={t("open")} onSubmit={() => unlock(code).then(reload)}>
        <TextField required autofocus label={t("code")} value={code} onChange={setCode} />
      </Form>
    </Gate>
  );
}

function LinkPage() {
  const loaded = useLoad(loadInfo, []);
  const { reload } = loaded;
  return (
    <div class="link-page">
      <header>
        <Logo />
        <Preferences />
      </header>
      <main>
        <Loaded of={loaded}>
          {(info) => {
            if (info === "locked") return <Locked reload={reload} />;
            if (info === "dead") return <Gate icon={Unlink} title={t("deadTitle")} hint={t("deadHint")} />;
            const Shown = info.access === "upload" ? Inbox : info.kind === "folder" ? SharedFolder : SharedFile;
            return <Shown {...{ info, reload }} />;
          }}
        </Loaded>
      </main>
      <Tray />
      <Overlays />
    </div>
  );
}

render(<LinkPage />, document.getElementById("app")!);
