// The fields for the address and the credentials of an S3 server.
import { type Bind, Notice, TextArea, TextField } from "../kit";
import { t } from "./texts";

export const NO_CONNECTION = { url: "", accessKey: "", secretKey: "", sessionToken: "", region: "", caText: "" };

/** With `stored`, the server has credentials and certificates already, and empty fields leave them as they are. */
export function ConnectionFields({ bind, stored }: { bind: Bind<typeof NO_CONNECTION>; stored?: boolean }) {
  const hint = stored && t("emptyKeeps");
  const needsKeys = !stored || !!bind("accessKey").value || !!bind("secretKey").value;
  return (
    <>
      <TextField required type="url" label={t("url")} hint={t("urlHint")} placeholder="https://s3.example.com" {...bind("url")} />
      <TextField required={needsKeys} label={t("accessKey")} hint={hint} {...bind("accessKey")} />
      <TextField required={needsKeys} type="password" autocomplete="new-password" label={t("secretKey")} {...bind("secretKey")} />
      {!isSecureContext && <Notice tone="warning">{t("secretWithoutTls")}</Notice>}
      <details>
        <summary>{t("moreConnection")}</summary>
        <div class="stack" style={{ marginTop: "12px" }}>
          <TextField label={t("region")} placeholder="us-east-1" {...bind("region")} />
          <TextField type="password" autocomplete="new-password" label={t("sessionToken")} {...bind("sessionToken")} />
          <TextArea rows={3} label={t("caText")} hint={hint} {...bind("caText")} />
        </div>
      </details>
    </>
  );
}
