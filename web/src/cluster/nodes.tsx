import { Plus, Scale } from "lucide";
import type * as Admin from "../generated/admin";
import { Badge, Button, Command, Dialog, Loaded, Menu, Name, Notice, Page } from "../kit";
import { common, formatBytes, formatDuration, href, navigate, openDialog, useLoad } from "../kit";
import { commandLine, ServerText } from "./action";
import { get, post, REFRESH_MS } from "./api";
import { type Change, openChange } from "./change";
import { collator, type Domain, domainsOf, grouped, isOff } from "./domains";
import { DriveDialog, DriveTile, Presence } from "./drive";
import { JoinDialog } from "./join";
import { t } from "./texts";

const CHANGES: Record<Admin.Presence, Change["kind"][]> = {
  up: ["add-drive", "drain-node"],
  draining: ["undrain-node", "remove-node"],
  down: ["drain-node", "give-up-node"],
  out: ["remove-node"],
};

export function StopDialog({ node, onClose }: { node: string; onClose: () => void }) {
  const check = useLoad(() => post("nodes/ok-to-stop", { nodes: [node] }), [node]);
  return (
    <Dialog title={t("mayStopTitle", { node })} onClose={onClose}>
      <Loaded of={check}>
        {({ ok, reasons }) => (
          <Notice tone={ok ? "good" : "bad"} title={t(ok ? "mayStop" : "mayNotStop", { node })}>
            {reasons.map(({ message }) => (
              <ServerText key={message}>{message}</ServerText>
            ))}
          </Notice>
        )}
      </Loaded>
      <Command text={commandLine("node", "ok-to-stop", node)} />
    </Dialog>
  );
}

function footnote({ state, awaited, downSeconds, usedBytes, capacityBytes }: Admin.Node, drives: Admin.Drive[]): string {
  if (awaited) return t("awaited");
  if (state === "down") return t("downFor", { time: formatDuration(downSeconds) });
  if (usedBytes === null || !capacityBytes) return "";
  const free = drives.reduce((sum, drive) => sum + (drive.state === "out" ? 0 : (drive.availableBytes ?? 0)), 0);
  return t("nodeUse", { used: formatBytes(usedBytes), free: formatBytes(free) });
}

function NodeCard({ node, drives, onChange }: { node: Admin.Node; drives: Admin.Drive[]; onChange: (change: Change) => void }) {
  const { name, state } = node;
  const running = state === "up" || state === "draining";
  const items = [
    running && { label: t("traffic"), run: () => navigate(href(["cluster", "traffic"], { node: name })) },
    running && { label: t("checkStop"), run: () => openDialog((close) => <StopDialog node={name} onClose={close} />) },
    ...CHANGES[state].map((kind, index) => ({
      label: t(kind),
      separated: running && index === 0,
      danger: kind === "give-up-node" || kind === "remove-node",
      run: () => onChange({ kind, node: name }),
    })),
  ];
  const showDrive = (drive: Admin.Drive) =>
    void openDialog((close) => <DriveDialog drive={drive} onChange={onChange} onClose={close} />);
  return (
    <section class="card cluster-node" aria-label={name}>
      <div>
        <div class="row">
          <h3>{name}</h3>
          {isOff(node) && state === "out" && <Presence state="down" />}
          <Presence state={state} />
          {node.leader && <Badge>{t("leader")}</Badge>}
          <span class="grow" />
          <Menu label={common("actionsFor", { name })} items={items} />
        </div>
        <p class="muted small">{node.roles.map((role) => t(role)).join(" · ")}</p>
        <p class="muted small name">{[node.address, ...node.domain.slice(1)].join(" · ")}</p>
      </div>
      <div class="cluster-drives">
        {drives.map((drive) => (
          <DriveTile key={drive.id} drive={drive} onClick={() => showDrive(drive)} />
        ))}
      </div>
      <p class="muted small">{footnote(node, drives)}</p>
    </section>
  );
}

function DomainHeading({ name, nodes, off, isDown }: Domain) {
  if (!name) return <h2 class="unseen">{t("nodes")}</h2>;
  return (
    <h2 class="row">
      <Name>{name}</Name>
      {off > 0 && (
        <Badge tone={isDown ? "bad" : "warning"}>
          {isDown ? t("domainDown", { count: off }) : t("domainPartlyDown", { count: off, all: nodes.length })}
        </Badge>
      )}
    </h2>
  );
}

function NodeMap({
  nodes,
  drives,
  onChange,
}: {
  nodes: Admin.Node[];
  drives: Admin.Drive[];
  onChange: (change: Change) => void;
}) {
  const drivesOf = grouped(
    [...drives].sort((a, b) => collator.compare(a.name, b.name)),
    (drive) => drive.node,
  );
  return (
    <>
      {domainsOf(nodes).map((domain) => (
        <div key={domain.name} class="stack tight">
          <DomainHeading {...domain} />
          <div class="cluster-nodes">
            {domain.nodes.map((node) => (
              <NodeCard key={node.name} node={node} drives={drivesOf.get(node.name) ?? []} onChange={onChange} />
            ))}
          </div>
        </div>
      ))}
    </>
  );
}

export function NodesPage() {
  const layout = useLoad(() => Promise.all([get("nodes"), get("drives")]), [], REFRESH_MS);
  const change = (wanted: Change) => void openChange(wanted).then(layout.reload);
  const addNode = async () => {
    const [{ clustered }, { items }] = await Promise.all([get("cluster"), get("nodes")]);
    const levels = items[0]?.domain.length ?? 0;
    void openDialog((close) => <JoinDialog clustered={clustered} levels={levels} onClose={close} />).then(layout.reload);
  };
  const actions = (
    <>
      <Button icon={Scale} onClick={() => change({ kind: "rebalance" })}>
        {t("rebalance")}
      </Button>
      <Button kind="primary" icon={Plus} onClick={addNode}>
        {t("addNode")}
      </Button>
    </>
  );
  return (
    <Page title={t("nodesAndDrives")} subtitle={t("mapHint")} actions={actions}>
      <Loaded of={layout}>{([nodes, drives]) => <NodeMap nodes={nodes.items} drives={drives.items} onChange={change} />}</Loaded>
    </Page>
  );
}
