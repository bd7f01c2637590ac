import { type Query, encodeQuery, send } from "./http";
import { parseXml, xmlAll, xmlText } from "./xml";

/** Calls an IAM action, and returns its `<ActionResult>` element. */
export async function iam(action: string, parameters: Query = {}, signal?: AbortSignal): Promise<Element> {
  const { text } = await send("POST", "iam", {
    headers: { "Content-Type": "application/x-www-form-urlencoded" },
    body: encodeQuery({ Action: action, ...parameters }),
    signal,
  });
  const response = parseXml(text);
  return xmlAll(response, `${action}Result`)[0] ?? response;
}

/** The members of `list`, such as "Users", from all pages of a listing action. */
export async function iamList(action: string, list: string, parameters: Query = {}, signal?: AbortSignal): Promise<Element[]> {
  const members: Element[] = [];
  let marker: string | undefined;
  do {
    const page = await iam(action, { MaxItems: 1000, ...parameters, Marker: marker }, signal);
    members.push(...xmlAll(page, `${list}/member`));
    marker = xmlText(page, "IsTruncated") === "true" ? xmlText(page, "Marker") : undefined;
  } while (marker);
  return members;
}

/** Lets a user manage the password, second factor and access keys on the page My account. */
export function selfServicePolicy(tenant: string): string {
  const actions = (...names: string[]) => names.map((name) => `iam:${name}`);
  const statements = [
    {
      Effect: "Allow",
      Action: actions(
        "ChangePassword",
        "ListAccessKeys",
        "CreateAccessKey",
        "UpdateAccessKey",
        "DeleteAccessKey",
        "GetAccessKeyLastUsed",
        "ListMFADevices",
        "EnableMFADevice",
        "DeactivateMFADevice",
      ),
      Resource: [`arn:aws:iam::${tenant}:user/\${aws:username}`, `arn:aws:iam::${tenant}:user/*/\${aws:username}`],
    },
    {
      Effect: "Allow",
      Action: actions("CreateVirtualMFADevice", "DeleteVirtualMFADevice"),
      Resource: `arn:aws:iam::${tenant}:mfa/\${aws:username}/*`,
    },
  ];
  return JSON.stringify({ Version: "2012-10-17", Statement: statements }, null, 2);
}
