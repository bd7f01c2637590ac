import { User, Users, X } from "lucide";
import { useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import { t as filesText } from "../files/texts";
import type * as Disk from "../generated/disk";
import { attempt, Button, common, Dialog, Form, Icon, Loaded, Name, Select, Table, TextField, toast, useLoad } from "../kit";
import { t } from "./texts";

type Member = Disk.Members["members"][number];

const ROLES = ["reader", "editor", "manager"] as const;
const roleOptions = () => ROLES.map((role) => [role, filesText(role)] as const);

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
  const [kind, setKind] = useState<Member["kind"]>("user");
  const [name, setName] = useState("");
  const [role, setRole] = useState<Disk.Role>("editor");

  const put = (body: object) => disk.call("PUT", "members", { body }).finally(members.reload);
  const remove = ({ id }: Member) => disk.call("DELETE", "members", { query: { id } }).finally(members.reload);
  const add = async () => {
    await put({ [kind]: name.trim(), role });
    setName("");
  };
  const nameOf = (member: Member) => member.name ?? t("deletedItem");
  const who = (member: Member) => (
    <span class="row" title={t(member.kind)}>
      <Icon of={member.kind === "user" ? User : Users} class="muted" />
      <span class="unseen">{t(member.kind)}</span>
      <Name>{nameOf(member)}</Name>
    </span>
  );
  const roleChoice = (member: Member) => (
    <Select
      label={t("roleOf", { name: nameOf(member) })}
      hideLabel
      disabled={!member.name}
      value={member.role}
      options={roleOptions()}
      onChange={(chosen) => void attempt(() => put({ [member.kind]: member.name, role: chosen }))}
    />
  );
  const removal = (member: Member) => (
    <Button kind="quiet" icon={X} label={t("removeMember", { name: nameOf(member) })} onClick={() => remove(member)} />
  );
  return (
    <Dialog title={t("membersTitle", { name: disk.title })} size="wide" onClose={onClose}>
      <Form submit={t("addMember")} onSubmit={add}>
        <div class="columns narrow">
          <TextField required label={common("name")} value={name} onChange={setName} />
          <Select
            label={t("kind")}
            value={kind}
            options={(["user", "group"] as const).map((one) => [one, t(one)])}
            onChange={setKind}
          />
          <Select label={t("role")} value={role} options={roleOptions()} onChange={setRole} />
        </div>
        <p class="muted small">{t("rolesHint")}</p>
      </Form>
      <Loaded of={members}>
        {(body) => (
          <Table
            label={t("members")}
            rows={body.members}
            rowKey={({ id }) => id}
            empty={<p class="muted">{t("noMembers")}</p>}
            columns={[
              { title: t("members"), cell: who },
              { title: t("role"), cell: roleChoice },
              { title: common("actions"), kind: "actions", cell: removal },
            ]}
          />
        )}
      </Loaded>
      <hr />
      <Loaded of={settings}>{(value) => <Retention disk={disk} settings={value} />}</Loaded>
    </Dialog>
  );
}
