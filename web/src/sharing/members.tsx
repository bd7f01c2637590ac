import { useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import type * as Disk from "../generated/disk";
import { common, Dialog, Form, Loaded, Name, TextField, toast, useLoad } from "../kit";
import { AddMember, MemberTable } from "./people";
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
  return (
    <Dialog title={t("membersTitle", { name: disk.title })} size="wide" onClose={onClose}>
      <p>{t("wholeDisk")}</p>
      <AddMember {...props} />
      <Loaded of={members}>
        {(body) => (
          <>
            <MemberTable {...props} members={body.members} />
            {body.shares?.map(({ node, path, members: ofShare }) => (
              <section key={node}>
                <h3>
                  <Name>{path ?? t("deletedItem")}</Name>
                </h3>
                <MemberTable {...props} node={node} members={ofShare} />
              </section>
            ))}
          </>
        )}
      </Loaded>
      <hr />
      <Loaded of={settings}>{(value) => <Retention disk={disk} settings={value} />}</Loaded>
    </Dialog>
  );
}
