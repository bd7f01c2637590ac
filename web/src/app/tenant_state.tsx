// What the users of a read-only or suspended tenant are told.
import { CirclePause } from "lucide";
import { checkTenantState, type Session } from "../api/session";
import { Card, Empty, Page, route, useLoad } from "../kit";
import { drained } from "../upload/queue";
import { t } from "./texts";

const REFRESH_MS = 20_000;

export const isOpenWhileSuspended = (page: string, { may }: Session) =>
  may.view_usage && (page === "tenant/usage" || page === "tenant/bill");

/** Also watches the state. Uploads are refused inside a batch or by the S3 port, so their end is a reason to check. */
export function TenantStateBanner({ session: { tenant_state: state, may } }: { session: Session }) {
  useLoad(checkTenantState, [drained.value], REFRESH_MS);
  if (state === "active") return null;
  return (
    <p class="outage" role="status">
      {t(state)} {may.view_usage && route.value.path.join("/") !== "tenant/bill" && <a href="#/tenant/bill">{t("seeBill")}</a>}
    </p>
  );
}

/** Stands in for a page without changing the address. */
export const SuspendedPage = () => (
  <Page title={t("suspendedTitle")}>
    <Card>
      <Empty icon={CirclePause} title={t("suspendedPage")}>
        {t("suspendedHint")}
      </Empty>
    </Card>
  </Page>
);
