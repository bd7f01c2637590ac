// A key that reaches one bucket, and the settings of programs for it. The key belongs to a user that has no other purpose.
import { useState } from "preact/hooks";
import { WithEndpoint } from "../../account/endpoint";
import { showOnce } from "../../account/shown_once";
import { iam } from "../../api/iam";
import { server } from "../../api/session";
import { xmlText } from "../../api/xml";
import { Copyable, formatHex, Select } from "../../kit";
import { create, deleteHolder } from "../identity/accounts";
import { putInline } from "../identity/permissions";
import { TEMPLATES } from "../policy_templates";
import { t } from "./texts";

export const BUCKET_KEY_POLICY = "BucketKey";

function Settings({ url, bucket, id, secret }: { url: string; bucket: string; id: string; secret: string }) {
  const { region } = server.value!;
  const variables = [
    `export AWS_ACCESS_KEY_ID=${id}`,
    `export AWS_SECRET_ACCESS_KEY=${secret}`,
    `export AWS_DEFAULT_REGION=${region}`,
  ];
  const settings: Record<string, string[]> = {
    "AWS CLI": [...variables, `aws --endpoint-url '${url}' s3 ls s3://${bucket}`],
    rclone: [
      `rclone config create ${bucket} s3 provider=Other endpoint='${url}' region=${region} no_check_bucket=true ` +
        `access_key_id=${id} secret_access_key=${secret}`,
      `rclone ls ${bucket}:${bucket}`,
    ],
    restic: [...variables, `export RESTIC_REPOSITORY='s3:${url}/${bucket}'`, "restic init"],
    [t("otherProgram")]: [t("otherSettings", { url, region, bucket, id, secret })],
  };
  const [program, setProgram] = useState("AWS CLI");
  return (
    <>
      <Select
        label={t("program")}
        options={Object.keys(settings).map((one) => [one, one])}
        value={program}
        onChange={setProgram}
      />
      <Copyable text={settings[program]!.join("\n")} />
    </>
  );
}

/** Creates the key and shows it. A failure leaves no user behind, as far as the server can be reached. */
export async function createBucketKey(bucket: string): Promise<void> {
  const name = `${bucket.slice(0, 50)}-key-${formatHex(crypto.getRandomValues(new Uint8Array(2)))}`;
  const user = { kind: "User", name } as const;
  const Statement = TEMPLATES.writeBucket.statements({ bucket, folder: "", user: "", provider: "", client: "" });
  // Like any user, it would otherwise have a home disk.
  Statement.push({ Effect: "Deny", Action: "s3:*", NotResource: [`arn:aws:s3:::${bucket}`, `arn:aws:s3:::${bucket}/*`] });
  await create("User", name);
  try {
    await putInline(user, BUCKET_KEY_POLICY, JSON.stringify({ Version: "2012-10-17", Statement }, null, 2));
    const key = await iam("CreateAccessKey", { UserName: name });
    const [id, secret] = [xmlText(key, "AccessKey/AccessKeyId"), xmlText(key, "AccessKey/SecretAccessKey")];
    const settings = <WithEndpoint>{(url) => <Settings {...{ url, bucket, id, secret }} />}</WithEndpoint>;
    void showOnce(t("keyTitle", { bucket }), t("keyShownOnce", { name }), settings);
  } catch (error) {
    await deleteHolder(user).catch(() => undefined);
    throw error;
  }
}
