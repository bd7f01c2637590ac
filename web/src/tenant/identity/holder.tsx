// The frames of the pages that list users, groups or roles, and that show one of them.
import { Plus, Trash2 } from "lucide";
import type { ComponentChildren, ComponentType } from "preact";
import { useState } from "preact/hooks";
import { AccountLosses } from "../../files/losses";
import { Button, Checkbox, type Column, CopyButton, Empty, FormDialog, type IconNode, Loaded, Page, Select } from "../../kit";
import { common, confirm, navigate, openDialog, toast, useLoad } from "../../kit";
import { LinkTo, Listing, caller, createdColumn, pageOf } from "../shared";
import { t as shared } from "../texts";
import { type Entity, type Holder, type Kind, PART, deleteHolder, getEntity, listDetails } from "./accounts";
import { DisplayNameButton } from "./display_name";
import { DeletedUsersButton, HandoverButton } from "./handover";
import { t } from "./texts";
import { DisableButton, UserBadges } from "./user_state";

const NAMES_SHOWN = 3;

function Names({ names }: { names: string[] | undefined }) {
  if (!names?.length) return <span class="muted">{names ? common("none") : "–"}</span>;
  const more = names.length - NAMES_SHOWN;
  return <span class="name">{names.slice(0, NAMES_SHOWN).join(", ") + (more > 0 ? t("andMore", { count: more }) : "")}</span>;
}

export const EntityLink = ({ entity }: { entity: Entity }) => (
  <>
    <LinkTo part={PART[entity.kind]} name={entity.name} label={entity.label} /> <UserBadges user={entity} />
  </>
);

export function HolderList({
  kind,
  icon,
  dialog: Create,
}: {
  kind: Kind;
  icon: IconNode;
  dialog: ComponentType<{ onClose: () => void }>;
}) {
  const part = PART[kind];
  const holders = useLoad((signal) => listDetails(kind, signal), [kind]);
  const create = () => void openDialog((close) => <Create onClose={close} />).then(holders.reload);
  const columns: Column<NonNullable<typeof holders.data>[number]>[] = [
    { title: t("policies"), cell: ({ policies }) => <Names names={policies} /> },
    createdColumn(),
  ];
  if (kind === "User") columns.unshift({ title: t("groups"), optional: true, cell: ({ groups }) => <Names names={groups} /> });
  return (
    <Page
      title={t(part)}
      subtitle={t(`${part}Hint`)}
      actions={
        <>
          {kind === "User" && caller().may.hand_over && <DeletedUsersButton />}
          <Button kind="primary" icon={Plus} onClick={create}>
            {t(`create${kind}`)}
          </Button>
        </>
      }
    >
      <Listing
        label={t(part)}
        link={(holder) => <EntityLink entity={holder} />}
        of={holders}
        columns={columns}
        empty={
          <Empty icon={icon} title={t(`no${kind}s`)}>
            {t(`no${kind}sHint`)}
          </Empty>
        }
      />
    </Page>
  );
}

export const Arn = ({ arn }: { arn: string }) => (
  <>
    <code class="name">{arn}</code> <CopyButton text={arn} />
  </>
);

/** Asks, runs `action`, and leaves the page of what was deleted. */
export function DeleteButton({
  part,
  name,
  body,
  action,
}: {
  part: string;
  name: string;
  body: ComponentChildren;
  action: () => Promise<unknown>;
}) {
  const ask = async () => {
    if (
      !(await confirm({
        title: shared("deleteNamed", { name }),
        body,
        submit: common("delete"),
        danger: true,
        typed: name,
        action,
      }))
    )
      return;
    toast(shared("deleted", { name }));
    navigate(pageOf(part), true);
  };
  return (
    <Button icon={Trash2} onClick={() => void ask()}>
      {common("delete")}
    </Button>
  );
}

export function HolderPage({
  kind,
  name,
  children,
}: Holder & { children: (entity: Entity, reload: () => void) => ComponentChildren }) {
  const part = PART[kind];
  const loaded = useLoad((signal) => getEntity({ kind, name }, signal), [kind, name]);
  const entity = loaded.data;
  // Callers cannot delete themselves, as the first step would end their session.
  const endings = entity && entity.arn !== caller().arn && (
    <>
      {kind === "User" && caller().may.hand_over && <HandoverButton leaver={entity} reload={loaded.reload} />}
      {kind === "User" && <DisableButton user={entity} reload={loaded.reload} />}
      <DeleteButton
        part={part}
        name={entity.name}
        body={
          <>
            <p>{t(`delete${kind}`)}</p>
            {kind !== "Role" && <AccountLosses of={{ [kind.toLowerCase()]: entity.id }} />}
          </>
        }
        action={() => deleteHolder(entity)}
      />
    </>
  );
  return (
    <Page
      title={entity?.label ?? name}
      subtitle={
        entity && (
          <>
            <Arn arn={entity.arn} /> <UserBadges user={entity} />
          </>
        )
      }
      breadcrumb={[{ label: t(part), href: pageOf(part) }]}
      actions={
        entity && (
          <>
            {kind !== "Role" && !entity.fromDirectory && <DisplayNameButton entity={entity} reload={loaded.reload} />}
            {endings}
          </>
        )
      }
    >
      <Loaded of={loaded}>{(found) => children(found, loaded.reload)}</Loaded>
    </Page>
  );
}

type Option = readonly [value: string, label: string];

interface Choice {
  title: string;
  label: string;
  submit: string;
  options: (signal: AbortSignal) => Promise<Option[]>;
  /** The value chosen at first. With it, "None" is an option too. */
  current?: string;
  /** Several options can be chosen. The action runs for each. */
  several?: boolean;
  action: (value: string) => Promise<unknown>;
}

function ChoiceDialog({ title, label, submit, options, current, several, action, onClose }: Choice & { onClose: () => void }) {
  const loaded = useLoad(options, []);
  const [value, setValue] = useState(current ?? "");
  const [ticked, setTicked] = useState<string[]>([]);
  const run = async () => {
    const chosen = several ? ticked : [value];
    if (current === undefined && !chosen[0]) throw new Error(t("mustChoose"));
    for (const one of chosen) if (one !== current) await action(one);
  };
  const checkbox = ([one, text]: Option) => (
    <Checkbox
      key={one}
      label={text}
      value={ticked.includes(one)}
      onChange={(on) => setTicked(on ? [...ticked, one] : ticked.filter((other) => other !== one))}
    />
  );
  const blank: Option = ["", current === undefined ? t("choose") : common("none")];
  return (
    <FormDialog {...{ title, submit, onClose }} onSubmit={run}>
      <Loaded of={loaded}>
        {(found) =>
          found.length === 0 ? (
            <p class="muted">{t("nothingToAdd")}</p>
          ) : several ? (
            found.map(checkbox)
          ) : (
            <Select label={label} options={[blank, ...found]} value={value} onChange={setValue} />
          )
        }
      </Loaded>
    </FormDialog>
  );
}

/** Lets the user pick one of a list, and runs the action on it. */
export const choose = (choice: Choice) => openDialog((close) => <ChoiceDialog {...choice} onClose={close} />);
