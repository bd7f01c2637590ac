// For how long a disk keeps deleted files and earlier versions.
import { useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import { t as files } from "../files/texts";
import type * as Disk from "../generated/disk";
import { common, Dialog, Form, Loaded, TextField, toast, useLoad } from "../kit";
import { t } from "./texts";

function Retention({ disk, settings }: { disk: DiskStore; settings: Disk.Settings }) {
  const [text, setText] = useState(String(settings.history_days ?? ""));
  const [least, setLeast] = useState(String(settings.min_history_days ?? ""));
  const save = async () => {
    const body = { history_days: Number(text), min_history_days: least === "" ? null : Number(least) };
    await disk.call("PUT", "settings", { body });
    toast(common("saved"));
  };
  return (
    <Form submit={common("save")} onSubmit={save}>
      <TextField
        type="number"
        min={1}
        max={36500}
        required
        label={t("history")}
        hint={t("historyHint")}
        value={text}
        onChange={setText}
      />
      <TextField
        type="number"
        min={0}
        max={36500}
        label={t("minimum")}
        hint={t("minimumHint")}
        value={least}
        onChange={setLeast}
      />
    </Form>
  );
}

export function RetentionDialog({ disk, onClose }: { disk: DiskStore; onClose: () => void }) {
  const settings = useLoad(() => disk.settings(), []);
  return (
    <Dialog title={files("retention")} onClose={onClose}>
      <Loaded of={settings}>{(value) => <Retention disk={disk} settings={value} />}</Loaded>
    </Dialog>
  );
}
