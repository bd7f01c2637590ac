// The steps of the first run. A new one needs an entry here, and the texts NAME, NAME_hint and NAME_action.
import type { ComponentChildren } from "preact";
import { isLoopback } from "../api/loopback";
import { organization, server, session } from "../api/session";
import { AddDialog } from "../backup/backup_dialogs";
import { AlarmChannels } from "../cluster/alarms";
import { get } from "../cluster/api";
import type * as Admin from "../generated/admin";
import { Dialog } from "../kit";
import { BUCKET_KEY_POLICY } from "../tenant/buckets/bucket_key";
import { listDetails } from "../tenant/identity/accounts";
import { NewUser } from "../tenant/identity/users";
import { OrganizationForm } from "../tenant/organization";
import { AddressDialog, TheftDialog } from "./server_dialogs";
import { t } from "./texts";

export interface Step {
  name: "address" | "account" | "colleagues" | "brand" | "backup" | "alarms" | "theft";
  done: boolean;
  /** What doctor has found, unless the step's own text says it. */
  findings?: Admin.Check["findings"];
  dialog: (close: () => void) => ComponentChildren;
}

const EXPECTED_AT_FIRST = ["NO_BACKUP", "NO_ALARMS", "MASTER_KEY_ON_DRIVES"];

function verdictOf({ items }: Admin.Checklist, name: string) {
  const check = items.find((one) => one.name === name);
  return { done: check?.state === "ok", findings: check?.findings.filter(({ code }) => !EXPECTED_AT_FIRST.includes(code)) };
}

/** The address and the mail server come first, because invitations need them. */
export async function loadSteps(signal: AbortSignal): Promise<Step[]> {
  const operator = !!session.value?.operator;
  const [users, doctor, remotes] = await Promise.all([
    listDetails("User", signal),
    operator && get("doctor"),
    operator && get("remotes"),
  ]);
  const people = users.filter(({ disabled, policies }) => !disabled && !policies?.includes(BUCKET_KEY_POLICY));
  const hasAccount = people.some(({ policies }) => policies?.includes("AdministratorAccess"));
  const url = server.value?.web_url;
  const isPublic = !!url && !isLoopback(new URL(url).hostname);
  const steps: (Step | false)[] = [
    doctor && {
      name: "address",
      ...(isPublic ? verdictOf(doctor, "web-url") : { done: false }),
      dialog: (close) => <AddressDialog onClose={close} />,
    },
    doctor && {
      name: "alarms",
      ...verdictOf(doctor, "alarms"),
      dialog: (close) => (
        <Dialog title={t("alarms")} onClose={close}>
          <AlarmChannels />
        </Dialog>
      ),
    },
    { name: "account", done: hasAccount, dialog: (close) => <NewUser administrator onClose={close} /> },
    { name: "colleagues", done: people.length > Number(hasAccount), dialog: (close) => <NewUser onClose={close} /> },
    {
      name: "brand",
      done: !!organization.value?.name,
      dialog: (close) => (
        <Dialog title={t("brand")} onClose={close}>
          <OrganizationForm onSaved={close} />
        </Dialog>
      ),
    },
    doctor &&
      remotes && {
        name: "backup",
        ...verdictOf(doctor, "backup"),
        dialog: (close) => <AddDialog attach={false} remotes={remotes.items} onClose={close} />,
      },
    doctor && { name: "theft", ...verdictOf(doctor, "master-key"), dialog: (close) => <TheftDialog onClose={close} /> },
  ];
  return steps.filter((step) => step !== false);
}
