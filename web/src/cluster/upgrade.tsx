// The program of each node, and the last step of an upgrade.
import type * as Admin from "../generated/admin";
import { Badge, Button, Card, Command, common, Failure, Loaded, Menu, openDialog, Page, Table, useLoad } from "../kit";
import { commandLine, confirmAction } from "./action";
import { get, post, REFRESH_MS } from "./api";
import { Verdict } from "./health";
import { StopDialog } from "./nodes";
import { t } from "./texts";

function Progress({ level, newestLevel, canFinish, blockedBy, nodes }: Admin.Upgrade) {
  // The node that answers may itself run the old program, and know of no newer level.
  const isUniform = nodes.every(({ up, program, levelMax }) => up && program === nodes[0]!.program && levelMax === level);
  return (
    <Verdict
      health={isUniform ? "ok" : "warn"}
      title={t(canFinish ? "upgradeReady" : isUniform ? "noUpgrade" : "programsDiffer")}
    >
      {canFinish ? t("levelCanRise", { level, newestLevel }) : `${t("levelIs", { level })} ${blockedBy}`}
    </Verdict>
  );
}

function nodeMenu({ name, up }: Admin.NodeProgram) {
  const run = () => openDialog((close) => <StopDialog node={name} onClose={close} />);
  return up && <Menu label={common("actionsFor", { name })} items={[{ label: t("checkStop"), run }]} />;
}

const Programs = ({ nodes }: Admin.Upgrade) => (
  <Card>
    <Table
      label={t("nodes")}
      rows={nodes}
      rowKey={({ name }) => name}
      columns={[
        { title: t("node"), cell: ({ name }) => name },
        { title: t("program"), cell: ({ program }) => program ?? <Badge tone="bad">{t("down")}</Badge> },
        { title: t("levelMax"), cell: ({ levelMax }) => levelMax ?? "–", kind: "number" },
        { title: common("actions"), cell: nodeMenu, kind: "actions" },
      ]}
    />
  </Card>
);

export function UpgradePage() {
  const upgrade = useLoad(() => get("upgrade"), [], REFRESH_MS);
  const finish = () =>
    void confirmAction({
      title: t("finishUpgrade"),
      explanation: t("finishUpgradeHint"),
      submit: t("finishUpgrade"),
      danger: true,
      command: commandLine("upgrade", "finish"),
      run: () => post("upgrade/finish", undefined).then(upgrade.reload),
    });
  const actions = upgrade.data?.canFinish && (
    <Button kind="primary" onClick={finish}>
      {t("finishUpgrade")}
    </Button>
  );
  return (
    <Page title={t("upgrade")} actions={actions}>
      {upgrade.error ? (
        <Failure error={upgrade.error} retry={upgrade.reload} />
      ) : (
        <Loaded of={upgrade}>
          {(data) => (
            <>
              <Progress {...data} />
              <Programs {...data} />
            </>
          )}
        </Loaded>
      )}
      <Card title={t("howToUpgrade")}>
        <p>{t("upgradeSteps", { check: t("checkStop") })}</p>
      </Card>
      <Command text={commandLine("upgrade", "status")} />
    </Page>
  );
}
