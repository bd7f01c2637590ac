// The edge caches, and the bytes that each has saved.
import type * as Admin from "../generated/admin";
import { defineTexts } from "../i18n";
import { Badge, Card, Command, Empty, Loaded, Menu, Name, Page, Table } from "../kit";
import { common, formatBytes, formatPercent, formatRelative, useLoad } from "../kit";
import { commandLine, confirmAction } from "./action";
import { get, post, REFRESH_MS } from "./api";

const t = defineTexts({
  edges: ["Edge caches", "边缘缓存"],
  hint: [
    "An edge is nginx at another site. It fetches each file once.",
    "边缘缓存是部署在其他站点的 nginx，每个文件只回源一次。",
  ],
  none: ["No edge caches", "没有边缘缓存"],
  scope: ["Tenant or bucket", "租户或存储桶"],
  deleted: ["Deleted", "已删除"],
  addresses: ["Addresses", "地址"],
  seen: ["Last request", "最近请求"],
  hits: ["Hit rate", "命中率"],
  fetched: ["Fetched", "回源流量"],
  saved: ["Saved", "节省流量"],
  add: ["Add an edge", "添加边缘缓存"],
  addHint: ["This command prints the configuration for nginx.", "此命令会输出 nginx 的配置。"],
  remove: ["Remove {name}", "移除 {name}"],
  removeHint: [
    "Its requests still pass, uncached. Delete /var/cache/gabion-edge on its machines.",
    "请求仍会转发，但不再缓存。请在其机器上删除 /var/cache/gabion-edge。",
  ],
});

const scope = ({ tenant, bucket, scopeDeleted }: Admin.Edge) => (
  <>
    <Name>{bucket ? `${tenant}:${bucket}` : tenant}</Name> {scopeDeleted && <Badge tone="warning">{t("deleted")}</Badge>}
  </>
);

const hitRate = ({ hits, misses }: Admin.Edge) => (hits + misses > 0 ? formatPercent(hits / (hits + misses)) : "–");

export function EdgesPage() {
  const edges = useLoad(() => get("edges"), [], REFRESH_MS);
  const menu = ({ name }: Admin.Edge) => {
    const run = () =>
      confirmAction({
        title: t("remove", { name }),
        explanation: t("removeHint"),
        submit: common("remove"),
        danger: true,
        command: commandLine("edge", "rm", name),
        run: () => post("edges/{name}/remove", undefined, name).then(edges.reload),
      });
    return <Menu label={common("actionsFor", { name })} items={[{ label: common("remove"), danger: true, run }]} />;
  };
  return (
    <Page title={t("edges")} subtitle={t("hint")}>
      <Card>
        <Loaded of={edges}>
          {({ items }) => (
            <Table
              label={t("edges")}
              rows={items}
              rowKey={({ name }) => name}
              empty={<Empty title={t("none")} />}
              columns={[
                { title: common("name"), cell: ({ name }) => <Name>{name}</Name> },
                { title: t("scope"), cell: scope, optional: true },
                { title: t("addresses"), cell: ({ addresses }) => addresses.join(", "), optional: true },
                { title: t("seen"), cell: ({ lastSeen }) => (lastSeen ? formatRelative(lastSeen) : "–"), optional: true },
                { title: t("hits"), cell: hitRate, kind: "number", optional: true },
                { title: t("fetched"), cell: ({ fetchedBytes }) => formatBytes(fetchedBytes), kind: "number", optional: true },
                { title: t("saved"), cell: ({ savedBytes }) => formatBytes(savedBytes), kind: "number" },
                { title: common("actions"), cell: menu, kind: "actions" },
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Card title={t("add")} subtitle={t("addHint")}>
        <Command text="gabion admin edge add NAME --address CIDR --tenant TENANT --origin URL" />
      </Card>
    </Page>
  );
}
