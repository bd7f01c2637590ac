import { useState } from "preact/hooks";
import type * as Disk from "../generated/disk";
import { Badge, common, FormDialog, Name, Notice, Table, TextField, toast } from "../kit";
import type { DiskStore } from "./disk_store";
import { failure, hasCode } from "./errors";
import { DiskLosses } from "./losses";
import { reportFailures } from "./report";
import type { Item } from "./store";
import { t } from "./texts";

type Report = Exclude<Disk.Operations["Rewind"]["response"], Disk.Error>;
type Change = Report["changes"][number];

function ActionBadge({ action }: Change) {
  if (action === "delete") return <Badge tone="bad">{common("delete")}</Badge>;
  return <Badge tone={action === "restore" ? "good" : "info"}>{t(action === "move" ? "moveBack" : action)}</Badge>;
}

/** Shows what a rewind would change, and only then does it. */
export function Rewind({ store, folder, onClose }: { store: DiskStore; folder: Item; onClose: () => void }) {
  const [time, setTime] = useState("");
  const [preview, setPreview] = useState<{ time: string; report: Report } | undefined>(undefined);
  const plan = preview?.time === time ? preview.report : undefined;
  const complete = plan?.total === plan?.changes.length;
  const deleted = plan?.changes.filter(({ action }) => action === "delete").map(({ path }) => path) ?? [];

  const rewind = (body: object) =>
    store.call<Report>("POST", "rewind", { body: { node: folder.id, ...body } }).catch((error: unknown) => {
      throw hasCode(error, "CursorExpired") ? new Error(t("rewindTooOld")) : error;
    });
  const apply = async (moment: object, undoable: boolean) => {
    const { total, failed, failures, undo } = await rewind(moment);
    const undoing = { label: t("undo"), run: () => apply({ cursor: undo }, false) };
    toast(t("rewound", { count: total - failed }), undoable ? undoing : undefined);
    const [first] = failures;
    if (first) reportFailures(failed, first.path, (first.code === "LeavesDeny" ? failure(first.code) : first).message);
  };
  const onSubmit = async () => {
    const moment = { time: new Date(time).toISOString() };
    if (plan?.total) return apply(moment, true);
    setPreview({ time, report: await rewind({ ...moment, preview: true }) });
    return false;
  };
  return (
    <FormDialog
      title={t("rewindTitle", { name: folder.name || store.title })}
      submit={plan?.total ? t("rewindApply", { count: plan.total }) : t("rewindPreview")}
      danger={!!plan?.total}
      size="wide"
      {...{ onClose, onSubmit }}
    >
      <p class="muted">{t("rewindHint")}</p>
      <TextField
        type="datetime-local"
        step={1}
        required
        label={t("rewindTime")}
        hint={t("rewindTimeHint")}
        value={time}
        onChange={setTime}
      />
      {deleted.length > 0 && (
        <>
          <Notice tone="warning">{t(complete ? "rewindDeletes" : "rewindDeletesMore", { count: deleted.length })}</Notice>
          <DiskLosses disk={store.name} change={{ paths: deleted }} hint={t("backWithRestore")} />
        </>
      )}
      {plan && (
        <div class="rewind-plan">
          <Table
            label={t("rewindPreview")}
            rows={plan.changes}
            rowKey={({ action, path }) => action + path}
            empty={<Notice>{t("rewindNothing")}</Notice>}
            columns={[
              { title: common("name"), cell: ({ path, from }) => <Name>{from ? `${from} → ${path}` : path}</Name> },
              { title: t("change"), kind: "number", cell: ActionBadge },
            ]}
          />
        </div>
      )}
      {plan && !complete && <p class="muted">{t("rewindSome", { count: plan.changes.length })}</p>}
    </FormDialog>
  );
}
