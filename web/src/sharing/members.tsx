import { useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import type * as Disk from "../generated/disk";
import { common, Dialog, Form, Loaded, Name, TextField, toast, useLoad } from "../kit";
import { AddMember, MemberRow } from "./people";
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

/** For a disk's managers. */
export function Members({ disk, onClose }: { disk: DiskStore; onClose: () => void }) {
  const members = useLoad((signal) => disk.call<Disk.Members>("GET", "members", { signal }), []);
  const settings = useLoad(() => disk.settings(), []);
  const props = { disk, changed: members.reload };
  const list = (title: string, rows: Disk.Member[], node?: string) => (
    <section key={node} class="audience">
      <h3>
        <Name>{title}</Name>
      </h3>
      <ul>
        {rows.map((member) => (
          <MemberRow key={member.id} {...props} {...{ member, node }} />
        ))}
      </ul>
      {rows.length === 0 && <p class="muted">{t("noMembers")}</p>}
    </section>
  );
  return (
    <Dialog title={t("membersTitle", { name: disk.title })} size="wide" onClose={onClose}>
      <p>{t("wholeDisk")}</p>
      <AddMember {...props} />
      <Loaded of={members}>
        {(body) => (
          <>
            {list(t("members"), body.members)}
            {body.shares?.map((share) => list(share.path ?? t("deletedItem"), share.members, share.node))}
          </>
        )}
      </Loaded>
      <hr />
      <Loaded of={settings}>{(value) => <Retention disk={disk} settings={value} />}</Loaded>
    </Dialog>
  );
}
