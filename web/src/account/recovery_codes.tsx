import { sendJson } from "../api/http";
import { Button, confirm, CopyButton, Loaded, useLoad } from "../kit";
import { showOnce } from "./shown_once";
import { t } from "./texts";

/** Replaces the user's codes, and shows the new ones. */
export async function createRecoveryCodes(): Promise<void> {
  const { codes } = await sendJson<{ codes: string[] }>("POST", "recovery-codes", { body: {} });
  const list = (
    <ul class="account-codes">
      {codes.map((code) => (
        <li key={code}>
          <code>{code}</code>
        </li>
      ))}
    </ul>
  );
  void showOnce(
    t("recoveryCodes"),
    t("recoveryCodesHint"),
    list,
    <CopyButton text={codes.join("\n")}>{t("copyCodes")}</CopyButton>,
  );
}

export function RecoveryCodes() {
  const codes = useLoad((signal) => sendJson<{ unused: number }>("GET", "recovery-codes", { signal }), []);
  const renew = () =>
    void confirm({
      title: t("newCodes"),
      body: t("newCodesHint"),
      submit: t("newCodes"),
      action: () => createRecoveryCodes().finally(codes.reload),
    });
  return (
    <Loaded of={codes}>
      {({ unused }) => (
        <div class="row">
          <span class="grow">{t("unusedCodes", { count: unused })}</span>
          <Button onClick={renew}>{t("newCodes")}</Button>
        </div>
      )}
    </Loaded>
  );
}
