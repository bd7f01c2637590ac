// Every change of the layout: the operator sees its plan first, and only that plan is applied.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { ApiError } from "../api/http";
import type * as Admin from "../generated/admin";
import { Checkbox, Command, FormDialog, Loaded, Notice, Table, TextField } from "../kit";
import { formatBytes, formatDuration, formatNumber, formatPercent, href, navigate, openDialog, toast, useLoad } from "../kit";
import { commandLine, ServerText } from "./action";
import { post } from "./api";
import { t } from "./texts";

export type Change = Omit<Admin.Change, "kind"> & { kind: Exclude<Admin.Change["kind"], "weigh-drive" | "set-rule"> };

const needsPath = ({ kind }: Change) => kind === "add-drive" || kind === "replace-drive";
const titleOf = ({ kind, node, drive, class: name }: Change) =>
  t("changeOf", { change: t(kind), subject: name ?? drive ?? node ?? t("wholeCluster") });

// What a plan needs the operator's word for.
const CONSENTS = [
  { field: "allowFewerVoters", flag: "--allow-fewer-voters", reason: "fewer_voters", text: "fewerVoters" },
  { field: "allowNoRedundancy", flag: "--allow-no-redundancy", reason: "no_redundancy", text: "noRedundancy" },
] as const;

function commandOf(change: Change): string {
  const { kind, node, drive, path, class: name, code } = change;
  if (name) return commandLine("class", kind === "set-class" ? "set" : "rm", name, code);
  if (kind === "rebalance") return commandLine("ring", "rebalance");
  const at = kind.lastIndexOf("-");
  const words = [kind.slice(at + 1), kind.slice(0, at), drive ?? node];
  const flags = CONSENTS.filter(({ field }) => change[field]).map(({ flag }) => flag);
  return commandLine(...words, kind === "replace-drive" && "--with", path, ...flags);
}

function PlanView({ plan }: { plan: Admin.Plan }) {
  if (plan.changesNothing) return <Notice>{t("changesNothing")}</Notice>;
  const rows: [string, (layout: Admin.Layout) => ComponentChildren][] = [
    [t("survivesLossOf"), (layout) => <span class="cluster-wraps">{layout.survives}</span>],
    [t("usableCapacity"), (layout) => formatBytes(layout.usableBytes)],
    [t("drivesInUse"), (layout) => formatNumber(layout.drives)],
    [t("rawCapacity"), (layout) => formatBytes(layout.capacityBytes)],
    [t("imbalance"), (layout) => formatPercent(layout.imbalance, 1)],
  ];
  const moved = { size: formatBytes(plan.bytesToMove), time: formatDuration(Math.max(1, plan.seconds)) };
  return (
    <>
      {plan.lowersProtection && (
        <Notice tone="bad" title={t("lowersProtection")}>
          {t("lowersProtectionHint")}
        </Notice>
      )}
      <Table
        label={t("plan")}
        rows={rows}
        rowKey={([label]) => label}
        columns={[
          { title: t("plan"), cell: ([label]) => label },
          { title: t("before"), cell: ([, show]) => show(plan.before), kind: "number" },
          { title: t("after"), cell: ([, show]) => <strong>{show(plan.after)}</strong>, kind: "number" },
        ]}
      />
      <Notice title={plan.bytesToMove > 0 ? t("moves", moved) : t("movesNothing")}>
        <ServerText>{plan.summary}</ServerText>
      </Notice>
      {plan.warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          <ServerText>{warning}</ServerText>
        </Notice>
      ))}
    </>
  );
}

export function PlanDialog({ wanted, onClose }: { wanted: Change; onClose: () => void }) {
  const [change, setChange] = useState(wanted);
  const [round, setRound] = useState(0);
  const plan = useLoad(() => post("plans", { change }), [change, round]);
  const apply = async () => {
    try {
      const { job } = await post("changes", { change, planId: plan.data!.id });
      toast(
        job ? t("jobStarted", { job }) : t("applied"),
        job ? { label: t("openJobs"), run: () => navigate(href(["cluster", "jobs"])) } : undefined,
      );
    } catch (error) {
      if (!(error instanceof ApiError && error.code === "conflict")) throw error;
      setRound(round + 1);
      throw new Error(t("stalePlan"), { cause: error });
    }
  };
  const refusal = plan.error instanceof ApiError && plan.error.status >= 400 && plan.error.status < 500 ? plan.error : undefined;
  const offered = CONSENTS.filter(({ field, reason }) => change[field] !== undefined || refusal?.reason === reason);
  return (
    <FormDialog
      title={titleOf(change)}
      submit={t("applyPlan")}
      danger={plan.data?.lowersProtection || /^(give-up|remove|replace)/.test(change.kind)}
      disabled={!plan.data || plan.data.changesNothing}
      onSubmit={apply}
      onClose={onClose}
    >
      <p>{t(`${change.kind} hint`)}</p>
      {refusal ? (
        <Notice tone="bad" title={t("refused")}>
          <ServerText>{refusal.message}</ServerText>
        </Notice>
      ) : (
        <Loaded of={plan}>{(data) => <PlanView plan={data} />}</Loaded>
      )}
      {offered.map(({ field, text }) => (
        <Checkbox
          key={field}
          label={t(text)}
          hint={t(`${text}Hint`)}
          value={!!change[field]}
          onChange={(allowed) => setChange({ ...change, [field]: allowed })}
        />
      ))}
      <Command text={commandOf(change)} />
    </FormDialog>
  );
}

/** Asks for the directory, and stays until the node accepts it. */
function ChangeDialog({ wanted, onClose }: { wanted: Change; onClose: () => void }) {
  const [path, setPath] = useState("");
  const [complete, setComplete] = useState(needsPath(wanted) ? undefined : wanted);
  if (complete) return <PlanDialog wanted={complete} onClose={onClose} />;
  const change = { ...wanted, path: path.trim() || "PATH" };
  const check = async () => {
    await post("plans", { change });
    setComplete(change);
    return false;
  };
  return (
    <FormDialog title={titleOf(wanted)} submit={t("showPlan")} disabled={!path.trim()} onSubmit={check} onClose={onClose}>
      <TextField label={t("directory")} hint={t("directoryHint")} placeholder="/mnt/drive7" value={path} onChange={setPath} />
      <Command text={commandOf(change)} />
    </FormDialog>
  );
}

/** Resolves when the dialog is closed. */
export const openChange = (change: Change) => openDialog((close) => <ChangeDialog wanted={change} onClose={close} />);
