// Who may use a disk, a folder or a file.
import { User, Users, X } from "lucide";
import { useRef, useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import { acceptsLosses, type Change, DiskLosses } from "../files/losses";
import { t as filesText } from "../files/texts";
import type * as Disk from "../generated/disk";
import { attempt, Button, common, confirm, Form, Icon, Name, Select, TextField, useLoad } from "../kit";
import { sleep } from "../kit/concurrency";
import { t } from "./texts";

const TYPING_MS = 150;

type Person = Required<Pick<Disk.Member, "kind" | "name">> & Partial<Pick<Disk.Member, "id" | "display_name">>;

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

function nameOf({ name, display_name, departed }: Partial<Disk.Member>) {
  const shown = display_name ?? name ?? t("deletedItem");
  return departed ? filesText("departed", { name: shown }) : shown;
}

/** Only members of the whole disk make links. */
async function acceptsRole({ disk, node }: Props, name: string, change: Change) {
  const question = { title: t("changeRoleTitle", { name }), submit: t("changeRole"), hint: filesText("endsForGood") };
  return !!node || acceptsLosses(disk.name, change, question);
}

/** Display names need not be unique, so the name for signing in stands beside them. */
function Who({ person, notes = [] }: { person: Person | Disk.Member; notes?: string[] }) {
  return (
    <>
      <Icon of={person.kind === "user" ? User : Users} class="muted" />
      <span class="grow">
        <span class="unseen">{t(person.kind)} </span>
        <span class="audience-name">
          <Name>{nameOf(person)}</Name> {person.display_name && <span class="muted small">{person.name}</span>}
        </span>
        {notes.length > 0 && <span class="muted small notes">{notes.join(" · ")}</span>}
      </span>
    </>
  );
}

export function AddMember({ disk, node, changed }: Props) {
  const [{ text, chosen }, setTyped] = useState<{ text: string; chosen?: Person }>({ text: "" });
  const [role, setRole] = useState<Disk.Role>("editor");
  const box = useRef<HTMLDivElement>(null);
  const name = chosen ? "" : text.trim();
  const find = async (signal?: AbortSignal) =>
    name ? (await disk.call<{ people: Person[] }>("GET", "people", { query: { q: name }, signal })).people : [];
  const suggested = useLoad(async (signal) => sleep(TYPING_MS, signal).then(() => find(signal)), [name]).data ?? [];
  const isTyped = (one: Person) => [one.name, one.display_name].some((known) => known?.toLowerCase() === name.toLowerCase());
  const choose = (one: Person) => {
    setTyped({ text: one.display_name ? `${one.display_name} (${one.name})` : one.name, chosen: one });
    box.current!.querySelector("input")!.focus();
  };
  const add = async () => {
    const found = await find();
    const [person, ...others] = chosen ? [chosen] : found.filter(isTyped);
    if (!person || others.length > 0) throw new Error(found.length > 0 ? t("chooseOne") : t("nobodyNamed", { name }));
    // Adding a member again changes the role. A user without an id has never signed in.
    const known = person.kind === "group" ? { group: person.name } : person.id && { id: person.id };
    if (known && !(await acceptsRole({ disk, node, changed }, nameOf(person), { ...known, role }))) return;
    await disk.call("PUT", "members", { body: { [person.kind]: person.id ?? person.name, role, node } }).finally(changed);
    setTyped({ text: "" });
  };
  return (
    <Form
      submit={t("addMember")}
      onSubmit={add}
      buttons={<p class="muted small grow">{t(node ? "shareRolesHint" : "rolesHint")}</p>}
    >
      <div ref={box} class="chooser">
        <TextField required label={t("personName")} value={text} onChange={(typed) => setTyped({ text: typed })} />
        {suggested.length > 0 && (
          <div role="group" aria-label={t("suggestions")}>
            {suggested.map((one) => (
              <button key={one.kind + one.name} type="button" onClick={() => choose(one)}>
                <Who person={one} />
              </button>
            ))}
          </div>
        )}
        <Select label={t("role")} value={role} options={roleOptions(node)} onChange={setRole} />
      </div>
    </Form>
  );
}

/** `fixed` is for a membership that cannot be changed here. */
export function MemberRow({
  disk,
  node,
  changed,
  member,
  notes,
  fixed,
}: Props & { member: Disk.Member; notes?: string[]; fixed?: boolean }) {
  const name = nameOf(member);
  const put = async (role: Disk.Role) => {
    if (!(await acceptsRole({ disk, node, changed }, name, { id: member.id, role }))) return;
    await disk.call("PUT", "members", { body: { [member.kind]: member.kind === "user" ? member.id : member.name, role, node } });
  };
  const remove = () =>
    void confirm({
      title: t("removeMemberTitle", { name }),
      body: (
        <>
          <p>{t(node ? "removeShareBody" : "removeMemberBody", { name })}</p>
          {!node && <DiskLosses disk={disk.name} change={{ id: member.id, role: "none" }} hint={filesText("endsForGood")} />}
        </>
      ),
      submit: common("remove"),
      danger: true,
      action: () => disk.call("DELETE", "members", { query: { id: member.id, node } }).finally(changed),
    });
  return (
    <li>
      <Who person={member} notes={notes} />
      {!member.name || member.departed ? (
        <span class="muted">{t("noAccess")}</span>
      ) : fixed ? (
        <span class="muted">{filesText(member.role)}</span>
      ) : (
        <Select
          label={t("roleOf", { name })}
          hideLabel
          value={member.role}
          options={roleOptions(node)}
          onChange={(role) => void attempt(() => put(role).finally(changed))}
        />
      )}
      {!fixed && <Button kind="quiet" icon={X} label={t("removeMember", { name })} onClick={remove} />}
    </li>
  );
}
