import { Plus } from "lucide";
import { iam, iamList } from "../api/iam";
import { server } from "../api/session";
import { xmlText } from "../api/xml";
import { AccountLosses } from "../files/losses";
import { Badge, Button, Card, common, confirm, Copyable, Dialog, formatDate, formatRelative, Menu, Notice } from "../kit";
import { openDialog, Table, useLoad } from "../kit";
import { WithEndpoint } from "./endpoint";
import { isDenied, Permitted } from "./permitted";
import { t } from "./texts";

interface Key {
  id: string;
  active: boolean;
  created: string;
  /** Empty if the key was never used, and undefined if the caller may not know. */
  used: string | undefined;
}

function listKeys(UserName: string | undefined, signal: AbortSignal): Promise<Key[]> {
  const describe = async (member: Element): Promise<Key> => {
    const id = xmlText(member, "AccessKeyId");
    const used = await iam("GetAccessKeyLastUsed", { AccessKeyId: id }, signal).then(
      (result) => xmlText(result, "AccessKeyLastUsed/LastUsedDate"),
      (error: unknown) => {
        if (!isDenied(error)) throw error;
        return undefined;
      },
    );
    return { id, active: xmlText(member, "Status") === "Active", created: xmlText(member, "CreateDate"), used };
  };
  return iamList("ListAccessKeys", "AccessKeyMetadata", { UserName }, signal).then((all) => Promise.all(all.map(describe)));
}

function Value({ label, value }: { label: string; value: string }) {
  return (
    <div class="field" role="group" aria-label={label}>
      <span class="muted small">{label}</span>
      <Copyable text={value} />
    </div>
  );
}

function NewKey({ created, onClose }: { created: Element; onClose: () => void }) {
  return (
    <Dialog title={t("newKey")} onClose={onClose}>
      <Notice tone="warning">{t("shownOnce")}</Notice>
      <Value label={t("accessKey")} value={xmlText(created, "AccessKey/AccessKeyId")} />
      <Value label={t("secretKey")} value={xmlText(created, "AccessKey/SecretAccessKey")} />
      {server.value?.s3_url && <WithEndpoint>{(url) => <Value label={t("endpoint")} value={url} />}</WithEndpoint>}
      <div class="row buttons">
        <Button kind="primary" onClick={onClose}>
          {common("done")}
        </Button>
      </div>
    </Dialog>
  );
}

/** The keys of `user`, or of the tenant's root without one. `except` has those that are shown elsewhere, as devices. */
export function AccessKeys({ user, except = [] }: { user?: string; except?: string[] }) {
  const keys = useLoad((signal) => listKeys(user, signal), [user]);
  const call = (action: string, parameters = {}) => iam(action, { UserName: user, ...parameters }).finally(keys.reload);
  const create = async () => {
    const created = await call("CreateAccessKey");
    void openDialog((close) => <NewKey created={created} onClose={close} />);
  };
  const actions = ({ id, active }: Key) => [
    {
      label: t(active ? "deactivate" : "activate"),
      run: () => call("UpdateAccessKey", { AccessKeyId: id, Status: active ? "Inactive" : "Active" }),
    },
    {
      label: common("delete"),
      danger: true,
      run: () =>
        confirm({
          title: t("deleteKey", { id }),
          body: (
            <>
              <p>{t("deleteKeyHint")}</p>
              <AccountLosses of={{ key: id }} />
            </>
          ),
          submit: common("delete"),
          danger: true,
          action: () => call("DeleteAccessKey", { AccessKeyId: id }),
        }),
    },
  ];
  const add = keys.data && (
    <Button icon={Plus} onClick={create}>
      {t("createKey")}
    </Button>
  );
  return (
    <Card title={t("keys")} subtitle={t("keysHint")} actions={add}>
      <Permitted of={keys}>
        {(rows) => (
          <Table
            label={t("keys")}
            rows={rows.filter(({ id }) => !except.includes(id))}
            rowKey={({ id }) => id}
            empty={<p>{t(user === undefined ? "noRootKeys" : "noKeys")}</p>}
            columns={[
              { title: t("accessKey"), cell: ({ id }) => <code>{id}</code> },
              {
                title: t("status"),
                cell: ({ active }) => <Badge tone={active ? "good" : undefined}>{t(active ? "active" : "inactive")}</Badge>,
              },
              { title: t("created"), cell: ({ created }) => formatDate(created), optional: true },
              {
                title: t("lastUsed"),
                cell: ({ used }) => (used === undefined ? "–" : used ? formatRelative(used) : common("never")),
                optional: true,
              },
              {
                title: common("actions"),
                kind: "actions",
                cell: (key) => <Menu label={common("actionsFor", { name: key.id })} items={actions(key)} />,
              },
            ]}
          />
        )}
      </Permitted>
    </Card>
  );
}
