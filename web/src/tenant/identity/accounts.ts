// Users, groups, roles and policies through the IAM API. A "holder" is a user, group or role: whatever can have policies.
import { iam, iamList } from "../../api/iam";
import { xmlAll, xmlText } from "../../api/xml";
import { explained, orElse } from "../shared";
import { t as shared } from "../texts";
import { t } from "./texts";

export type Kind = "User" | "Group" | "Role";

export interface Holder {
  kind: Kind;
  name: string;
}

/** The part of the area that shows each kind. */
export const PART = { User: "users", Group: "groups", Role: "roles" } as const;

/** The parameter that names a holder. */
export const named = ({ kind, name }: Holder) => ({ [`${kind}Name`]: name });

const textsAt = (from: Element, path: string) => xmlAll(from, path).map(({ textContent }) => textContent);

/** IAM percent-encodes policy documents. */
export const documentAt = (from: Element, path: string) => decodeURIComponent(xmlText(from, path));

export function entityOf(kind: Kind, from: Element) {
  const [name, displayName] = [xmlText(from, `${kind}Name`), xmlText(from, "DisplayName")];
  return {
    kind,
    name,
    id: xmlText(from, `${kind}Id`),
    displayName,
    /** Display names need not be unique, so administrators see both. */
    label: displayName && displayName !== name ? `${displayName} (${name})` : name,
    arn: xmlText(from, "Arn"),
    created: xmlText(from, "CreateDate"),
    disabled: xmlText(from, "Status") === "Inactive",
    fromDirectory: xmlText(from, "FromDirectory") === "true",
    /** These two are known only in the list of details. */
    invitedUntil: xmlText(from, "InvitedUntil"),
    hasSecondFactor: xmlText(from, "HasSecondFactor") === "true",
    description: xmlText(from, "Description"),
    boundary: xmlText(from, "PermissionsBoundary/PermissionsBoundaryArn"),
    trust: documentAt(from, "AssumeRolePolicyDocument"),
    sessionSeconds: xmlText(from, "MaxSessionDuration"),
  };
}
export type Entity = ReturnType<typeof entityOf>;

export async function getEntity(holder: Holder, signal?: AbortSignal): Promise<Entity> {
  const result = await iam(`Get${holder.kind}`, named(holder), signal);
  return entityOf(holder.kind, xmlAll(result, holder.kind)[0] ?? result);
}

export async function listEntities(kind: Kind, signal: AbortSignal): Promise<Entity[]> {
  return (await iamList(`List${kind}s`, `${kind}s`, {}, signal)).map((member) => entityOf(kind, member));
}

/** With their groups and policies, if the caller may see all of those at once. */
export async function listDetails(
  kind: Kind,
  signal: AbortSignal,
): Promise<(Entity & { groups?: string[]; policies?: string[] })[]> {
  const request = iamList("GetAccountAuthorizationDetails", `${kind}DetailList`, { "Filter.member.1": kind }, signal);
  const members = await orElse(request, "AccessDenied", undefined);
  if (!members) return listEntities(kind, signal);
  const groups = kind === "User" ? await orElse(listEntities("Group", signal), "AccessDenied", []) : [];
  const displayNames = new Map(groups.map(({ name, displayName }) => [name, displayName]));
  return members.map((member) => ({
    ...entityOf(kind, member),
    groups: textsAt(member, "GroupList/member").map((name) => displayNames.get(name) || name),
    policies: ["AttachedManagedPolicies", `${kind}PolicyList`].flatMap((list) => textsAt(member, `${list}/member/PolicyName`)),
  }));
}

export function checkedName(typed: string): string {
  if (!/^[\w+=,.@-]+$/.test(typed.trim())) throw new Error(t("badName"));
  return typed.trim();
}

export function create(kind: Kind | "Policy", name: string, parameters: Record<string, string | undefined> = {}) {
  return explained(iam(`Create${kind}`, { [`${kind}Name`]: name, ...parameters }), {
    EntityAlreadyExists: shared("taken", { name }),
  });
}

export const BUILTIN_PREFIX = "arn:aws:iam::aws:policy/";
const BUILTIN = [
  "AdministratorAccess",
  "AmazonS3FullAccess",
  "AmazonS3ReadOnlyAccess",
  "IAMFullAccess",
  "IAMReadOnlyAccess",
] as const;

/** What an address calls a policy. A tenant's own policy may have the name of a built-in one. */
export const policyId = (arn: string) => (arn.startsWith(BUILTIN_PREFIX) ? "aws:" : "") + policyName(arn);
export const policyName = (arn: string) => arn.slice(arn.lastIndexOf("/") + 1);

export async function listPolicies(signal: AbortSignal) {
  return (await iamList("ListPolicies", "Policies", {}, signal)).map((member) => {
    const [name, arn] = [xmlText(member, "PolicyName"), xmlText(member, "Arn")];
    const builtin = arn.startsWith(BUILTIN_PREFIX);
    const known = builtin && BUILTIN.find((one) => one === name);
    return {
      name,
      arn,
      builtin,
      description: () => (known ? t(known) : xmlText(member, "Description")),
      attachments: Number(xmlText(member, "AttachmentCount")),
    };
  });
}

export async function policiesOf(holder: Holder, signal?: AbortSignal) {
  const [attached, inline] = await Promise.all([
    iamList(`ListAttached${holder.kind}Policies`, "AttachedPolicies", named(holder), signal),
    iamList(`List${holder.kind}Policies`, "PolicyNames", named(holder), signal),
  ]);
  return {
    attached: attached.map((member) => xmlText(member, "PolicyArn")),
    inline: inline.map(({ textContent }) => textContent),
  };
}

/** The groups of a user, or the members of a group. */
export async function membershipsOf(holder: Holder, signal?: AbortSignal): Promise<Entity[]> {
  const [action, other]: [string, Kind] = holder.kind === "User" ? ["ListGroupsForUser", "Group"] : ["GetGroup", "User"];
  return (await iamList(action, `${other}s`, named(holder), signal)).map((member) => entityOf(other, member));
}

/** The parameters that name a user and a group, of which `holder` is one. */
export const membership = (holder: Holder, other: string) => ({ UserName: other, GroupName: other, ...named(holder) });

export async function secondFactorsOf(user: string, signal?: AbortSignal): Promise<string[]> {
  return (await iamList("ListMFADevices", "MFADevices", { UserName: user }, signal)).map((member) =>
    xmlText(member, "SerialNumber"),
  );
}

export async function removeSecondFactors(user: string): Promise<void> {
  for (const SerialNumber of await secondFactorsOf(user)) {
    await iam("DeactivateMFADevice", { UserName: user, SerialNumber });
    await iam("DeleteVirtualMFADevice", { SerialNumber });
  }
}

/**
 * IAM deletes only what has nothing left. A user's credentials and a group's members go before the policies. A deletion that
 * stops halfway can be repeated.
 */
export async function deleteHolder(holder: Holder): Promise<void> {
  const { kind, name } = holder;
  const who = named(holder);
  const { attached, inline } = await policiesOf(holder);
  if (kind === "User") {
    // A later handover goes by the rights that the user had until this moment.
    await orElse(iam("UpdateUser", { ...who, Status: "Inactive" }), "AccessDenied", undefined);
    await orElse(iam("DeleteLoginProfile", who), "NoSuchEntity", undefined);
    for (const key of await iamList("ListAccessKeys", "AccessKeyMetadata", who))
      await iam("DeleteAccessKey", { ...who, AccessKeyId: xmlText(key, "AccessKeyId") });
    // The second factor of an operator goes only with the user.
    await orElse(removeSecondFactors(name), "AccessDenied", undefined);
  }
  if (kind !== "Role")
    for (const other of await membershipsOf(holder)) await iam("RemoveUserFromGroup", membership(holder, other.name));
  for (const PolicyArn of attached) await iam(`Detach${kind}Policy`, { ...who, PolicyArn });
  for (const PolicyName of inline) await iam(`Delete${kind}Policy`, { ...who, PolicyName });
  await iam(`Delete${kind}`, who);
}
