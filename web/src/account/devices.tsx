import { Plus } from "lucide";
import { disk } from "../api/disk";
import { AccountLosses } from "../files/losses";
import type * as Disk from "../generated/disk";
import { Button, Card, common, confirm, formatDate, formatRelative, type Load, Loaded, Name, Table } from "../kit";
import { t } from "./texts";

type Listing = Disk.Operations["ListDevices"]["response"];

export const listDevices = async (signal?: AbortSignal) => (await disk<Listing>("GET", "devices", { signal })).devices;

/** Tries every device, also after a failure, and then throws the first error. */
export async function revokeAllDevices(): Promise<void> {
  const errors: unknown[] = [];
  for (const { id } of await listDevices())
    await disk("DELETE", "devices", { query: { id } }).catch((error) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}

export function Devices({ list }: { list: Load<Listing["devices"]> }) {
  const askToRevoke = (id: string, name: string) =>
    void confirm({
      title: t("revokeDevice", { name }),
      body: (
        <>
          <p>{t("revokeDeviceHint")}</p>
          <AccountLosses of={{ key: id }} />
        </>
      ),
      submit: t("revoke"),
      danger: true,
      action: () => disk("DELETE", "devices", { query: { id } }).finally(list.reload),
    });
  return (
    <Card
      title={t("devices")}
      subtitle={t("devicesHint")}
      actions={
        <Button icon={Plus} href="#/connect">
          {t("connectDevice")}
        </Button>
      }
    >
      <Loaded of={list}>
        {(devices) => (
          <Table
            label={t("devices")}
            rows={devices}
            rowKey={({ id }) => id}
            empty={<p>{t("noDevices")}</p>}
            columns={[
              { title: common("name"), cell: ({ name }) => <Name>{name}</Name> },
              { title: t("added"), cell: ({ created }) => formatDate(created), optional: true },
              { title: t("lastUsed"), cell: ({ last_used }) => (last_used ? formatRelative(last_used) : common("never")) },
              {
                title: common("actions"),
                kind: "actions",
                cell: ({ id, name }) => (
                  <Button small onClick={() => askToRevoke(id, name)}>
                    {t("revoke")}
                  </Button>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
