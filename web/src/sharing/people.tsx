// Who may use a disk, a folder or a file.
import { User, Users, X } from "lucide";
import { useId, useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import type { Item } from "../files/store";
import { t as filesText } from "../files/texts";
import type * as Disk from "../generated/disk";
import { attempt, Button, common, Dialog, Field, Form, Icon, Loaded, Name, Select, Table, useLoad } from "../kit";
import { t } from "./texts";

type Person = Required<Pick<Disk.Member, "kind" | "name">>;

interface Props {
  disk: DiskStore;
  /** Of the folder or file; absent for the whole disk. */
  node?: string;
  changed: () => void;
}

function roleOptions(node?: string) {
  const roles: Disk.Role[] = node ? ["reader", "editor"] : ["reader", "editor", "manager"];
  return roles.map((role) => [role, filesText(role)] as const);
}

export function AddMember({ disk, node, changed }: Props) {
  const [text, setText] = useState("");
  const [kind, setKind] = useState<Person["kind"]>();
  const [role, setRole] = useState<Disk.Role>("editor");
  const list = useId();
  const name = text.trim();
  const find = async (signal?: AbortSignal) =>
    name ? (await disk.call<{ people: Person[] }>("GET", "people", { query: { q: name }, signal })).people : [];
  const suggested = useLoad(find, [name]).data ?? [];
  const isTyped = (one: Person) => one.name.toLowerCase() === name.toLowerCase();
  const add = async () => {
    const found = (await find()).filter(isTyped);
    const person = found.length > 1 ? found.find((one) => one.kind === (kind ?? "user")) : found[0];
    if (!person) throw new Error(t("nobodyNamed", { name }));
    await disk.call("PUT", "members", { body: { [person.kind]: person.name, role, node } }).finally(changed);
    setText("");
    setKind(undefined);
  };
  return (
    <Form submit={t("addMember")} onSubmit={add}>
      <div class="columns narrow">
        <Field label={t("personName")}>
          {(attributes) => (
            <input
              {...attributes}
              required
              list={list}
              autocomplete="off"
              autocapitalize="off"
              value={text}
              onInput={(event) => setText(event.currentTarget.value)}
            />
          )}
        </Field>
        {suggested.filter(isTyped).length > 1 && (
          <Select
            label={t("kind")}
            value={kind ?? "user"}
            options={(["user", "group"] as const).map((one) => [one, t(one)])}
            onChange={setKind}
          />
        )}
        <Select label={t("role")} value={role} options={roleOptions(node)} onChange={setRole} />
      </div>
      <datalist id={list}>
        {suggested.map((one) => (
          <option key={one.kind + one.name} value={one.name} label={`${one.name} (${t(one.kind)})`} />
        ))}
      </datalist>
      <p class="muted small">{t(node ? "shareRolesHint" : "rolesHint")}</p>
    </Form>
  );
}

export function MemberTable({ disk, node, changed, members }: Props & { members: Disk.Member[] }) {
  const put = (body: object) => disk.call("PUT", "members", { body: { ...body, node } }).finally(changed);
  const remove = ({ id }: Disk.Member) => disk.call("DELETE", "members", { query: { id, node } }).finally(changed);
  const nameOf = (member: Disk.Member) => member.name ?? t("deletedItem");
  const who = (member: Disk.Member) => (
    <span class="row" title={t(member.kind)}>
      <Icon of={member.kind === "user" ? User : Users} class="muted" />
      <span class="unseen">{t(member.kind)}</span>
      <Name>{nameOf(member)}</Name>
    </span>
  );
  const roleChoice = (member: Disk.Member) => (
    <Select
      label={t("roleOf", { name: nameOf(member) })}
      hideLabel
      disabled={!member.name}
      value={member.role}
      options={roleOptions(node)}
      onChange={(chosen) => void attempt(() => put({ [member.kind]: member.name, role: chosen }))}
    />
  );
  const removal = (member: Disk.Member) => (
    <Button kind="quiet" icon={X} label={t("removeMember", { name: nameOf(member) })} onClick={() => remove(member)} />
  );
  return (
    <Table
      label={t("members")}
      rows={members}
      rowKey={({ id }) => id}
      empty={<p class="muted">{t("noMembers")}</p>}
      columns={[
        { title: t("members"), cell: who },
        { title: t("role"), cell: roleChoice },
        { title: common("actions"), kind: "actions", cell: removal },
      ]}
    />
  );
}

/** For the disk's managers. */
export function PeopleDialog({ disk, item, onClose }: { disk: DiskStore; item: Item; onClose: () => void }) {
  const members = useLoad((signal) => disk.call<Disk.Members>("GET", "members", { signal }), []);
  const props = { disk, node: item.id, changed: members.reload };
  const table = ({ members: ofDisk, shares = [] }: Disk.Members) => {
    const above = shares.filter(({ node, path }) => node !== item.id && path?.endsWith("/") && item.path.startsWith(path));
    const others = new Set([...ofDisk, ...above.flatMap((one) => one.members)].flatMap(({ name }) => name ?? []));
    return (
      <>
        <MemberTable {...props} members={shares.find(({ node }) => node === item.id)?.members ?? []} />
        {others.size > 0 && <p class="muted small">{t("alsoMembers", { names: [...others].join(", ") })}</p>}
      </>
    );
  };
  return (
    <Dialog title={t("membersTitle", { name: item.name })} size="wide" onClose={onClose}>
      <AddMember {...props} />
      <Loaded of={members}>{table}</Loaded>
    </Dialog>
  );
}
