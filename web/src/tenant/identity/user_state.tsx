import { iam } from "../../api/iam";
import { AccountLosses } from "../../files/losses";
import { Badge, Button, confirm } from "../../kit";
import type { Entity } from "./accounts";
import { t } from "./texts";

export const UserBadges = ({ user }: { user: Entity }) => (
  <>
    {user.fromDirectory && <Badge>LDAP</Badge>} {user.disabled && <Badge tone="warning">{t("disabled")}</Badge>}{" "}
    {user.invitedUntil && (
      <Badge tone="info">{t(Date.parse(user.invitedUntil) > Date.now() ? "invited" : "invitationOver")}</Badge>
    )}{" "}
    {user.hasSecondFactor && <Badge>{t("withSecondFactor")}</Badge>}
  </>
);

export function DisableButton({ user, reload }: { user: Entity; reload: () => void }) {
  const set = (Status: string) => iam("UpdateUser", { UserName: user.name, Status }).finally(reload);
  if (user.disabled) return <Button onClick={() => set("Active")}>{t("enable")}</Button>;
  const ask = () =>
    void confirm({
      title: t("disableNamed", { name: user.label }),
      body: (
        <>
          <p>{t("disableHint")}</p>
          <AccountLosses of={{ user: user.id }} />
        </>
      ),
      submit: t("disable"),
      danger: true,
      action: () => set("Inactive"),
    });
  return <Button onClick={ask}>{t("disable")}</Button>;
}
