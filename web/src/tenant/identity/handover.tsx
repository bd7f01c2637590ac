// Shows the plan of a handover, and applies exactly that plan.
import { useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { ApiError } from "../../api/http";
import { iamList } from "../../api/iam";
import type { components } from "../../generated/admin";
import { Badge, Button, Dialog, FormDialog, Loaded, Notice, Select, Table, TextField, openDialog, useLoad } from "../../kit";
import { caller, createdColumn } from "../shared";
import { type Entity, entityOf, listEntities } from "./accounts";
import { t } from "./handover_texts";
import { t as identity } from "./texts";

type Handover = components["schemas"]["Handover"];

/** The choice for somebody who has no user yet. No name has a colon. */
const NEWCOMER = ":directory";

const TONES = { planned: "info", done: "good", skipped: undefined, blocked: "bad" } as const;

function Items({ handover }: { handover: Handover }) {
  const { items } = handover;
  const successor = { name: handover.successorDisplayName ?? handover.successor };
  const describe = ({ type, name, path, obstacle, detail, holder, otherManagers }: Handover["items"][number]) => (
    <>
      <strong>{t(type)}</strong> <span class="name">{path ? `${name}/${path}` : name}</span>
      <div class="muted small">{obstacle === "failed" ? detail : t(obstacle ?? `${type}Effect`, successor)}</div>
      {holder && <div class="small">{t("holder", { name: holder })}</div>}
      {otherManagers && <div class="small">{t("otherManagers", { names: otherManagers.join(", ") })}</div>}
    </>
  );
  return (
    <Table
      label={t("plan")}
      rows={items}
      rowKey={(item) => items.indexOf(item)}
      columns={[
        { title: t("item"), cell: describe },
        { title: t("state"), cell: ({ state }) => <Badge tone={TONES[state]}>{t(state)}</Badge> },
      ]}
      empty={<p class="muted">{t("nothing")}</p>}
    />
  );
}

function HandoverDialog({ leaver, onClose }: { leaver: Entity; onClose: () => void }) {
  const [chosen, setChosen] = useState("");
  // A plan creates the newcomer's user, so it waits until the name is submitted.
  const [newcomer, setNewcomer] = useState({ name: "", submitted: false });
  const isTyping = chosen === NEWCOMER && !newcomer.submitted;
  const to = chosen !== NEWCOMER ? chosen : isTyping ? "" : `ldap:${newcomer.name.trim()}`;
  const [result, setResult] = useState<Handover | undefined>(undefined);
  const send = (more: object, signal?: AbortSignal) =>
    admin<Handover>("POST", `tenants/${caller().tenant}/users/${leaver.id}/handover`, { to, ...more }, signal);
  const candidates = useLoad(
    async (signal) => (await listEntities("User", signal)).filter(({ id, disabled }) => !disabled && id !== leaver.id),
    [],
  );
  const plan = useLoad(async (signal) => (to ? send({ dryRun: true }, signal) : null), [to]);
  const apply = async () => {
    if (isTyping) {
      setNewcomer({ ...newcomer, submitted: true });
      return false;
    }
    if (!to) throw new Error(identity("mustChoose"));
    try {
      if (plan.data) setResult(await send({ planId: plan.data.planId }));
    } catch (error) {
      plan.reload();
      throw error instanceof ApiError && error.code === "conflict" ? new Error(t("planChanged")) : error;
    }
    return false;
  };
  const title = t("title", { name: leaver.label });
  if (result) {
    const blocked = result.items.some(({ state }) => state === "blocked");
    return (
      <Dialog title={title} size="wide" onClose={onClose}>
        <Notice tone={blocked ? "warning" : "good"}>{t(blocked ? "incomplete" : "complete")}</Notice>
        <Items handover={result} />
      </Dialog>
    );
  }
  return (
    <FormDialog title={title} size="wide" submit={t(isTyping ? "showPlan" : "handOver")} onSubmit={apply} onClose={onClose}>
      <Loaded of={candidates}>
        {(users) => (
          <Select
            label={t("successor")}
            hint={t("successorHint")}
            options={[
              ["", identity("choose")],
              ...users.map(({ id, label }) => [id, label] as const),
              ...([leaver, ...users].some(({ fromDirectory }) => fromDirectory) ? [[NEWCOMER, t("newcomer")] as const] : []),
            ]}
            value={chosen}
            onChange={setChosen}
          />
        )}
      </Loaded>
      {chosen === NEWCOMER && (
        <TextField
          label={t("directoryName")}
          required
          value={newcomer.name}
          onChange={(name) => setNewcomer({ name, submitted: false })}
        />
      )}
      <Loaded of={plan}>{(found) => found && <Items handover={found} />}</Loaded>
    </FormDialog>
  );
}

function DeletedUsers({ onClose }: { onClose: () => void }) {
  const [leaver, setLeaver] = useState<Entity | undefined>(undefined);
  const users = useLoad(async (signal) => {
    const members = await iamList("ListUsers", "Users", { Deleted: true }, signal);
    return members.map((member) => entityOf("User", member)).sort((a, b) => a.label.localeCompare(b.label));
  }, []);
  if (leaver) return <HandoverDialog leaver={leaver} onClose={onClose} />;
  const describe = ({ label, id }: Entity) => (
    <>
      <span class="name">{label}</span>
      <div class="muted small name">{id}</div>
    </>
  );
  return (
    <Dialog title={t("deletedUsers")} size="wide" onClose={onClose}>
      <Loaded of={users}>
        {(rows) => (
          <Table
            label={t("deletedUsers")}
            rows={rows}
            rowKey={({ id }) => id}
            columns={[
              { title: t("account"), cell: describe },
              createdColumn(),
              { title: t("disksAndLinks"), cell: (user) => <Button onClick={() => setLeaver(user)}>{t("handOver")}</Button> },
            ]}
            empty={<p class="muted">{t("noDeletedUsers")}</p>}
          />
        )}
      </Loaded>
    </Dialog>
  );
}

export const DeletedUsersButton = () => (
  <Button onClick={() => void openDialog((close) => <DeletedUsers onClose={close} />)}>{t("deletedUsers")}</Button>
);

export const HandoverButton = ({ leaver, reload }: { leaver: Entity; reload: () => void }) => (
  <Button onClick={() => void openDialog((close) => <HandoverDialog leaver={leaver} onClose={close} />).then(reload)}>
    {t("handOver")}
  </Button>
);
