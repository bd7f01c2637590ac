// Reading and writing the settings of a bucket. S3 replaces a whole document, so an edit sends back all that it did not change.
import { type Reply, ApiError } from "../../api/http";
import { s3 } from "../../api/s3";
import { escapeXml, parseXml, xmlAll, xmlText } from "../../api/xml";
import { explained } from "../shared";
import { t as shared } from "../texts";

/** The error code that says that a bucket does not have a setting. */
const ABSENT = {
  versioning: undefined,
  policyStatus: undefined,
  "object-lock": "ObjectLockConfigurationNotFoundError",
  publicAccessBlock: "NoSuchPublicAccessBlockConfiguration",
  policy: "NoSuchBucketPolicy",
  lifecycle: "NoSuchLifecycleConfiguration",
  cors: "NoSuchCORSConfiguration",
  replication: "ReplicationConfigurationNotFoundError",
};
type Setting = keyof typeof ABSENT;

export async function readSetting(bucket: string, setting: Setting, signal?: AbortSignal): Promise<Reply | undefined> {
  try {
    return await s3("GET", bucket, { query: { [setting]: "" }, signal });
  } catch (error) {
    if (error instanceof ApiError && error.code === ABSENT[setting]) return undefined;
    throw error;
  }
}

/** The root element of a setting; an empty element if the bucket does not have it. */
export async function readXml(bucket: string, setting: Setting, signal?: AbortSignal): Promise<Element> {
  return parseXml((await readSetting(bucket, setting, signal))?.text ?? "<None/>");
}

/** The header with which a write replaces only the setting that this reply had. */
export const ifUnchanged = (reply: Reply | undefined) => ({
  "x-gabion-if-setting": reply?.headers.get("x-gabion-setting") ?? "none",
});

/** An empty body deletes the setting. */
export async function writeSetting(
  bucket: string,
  setting: Setting,
  body: string,
  headers?: Record<string, string>,
): Promise<void> {
  const written = s3(body ? "PUT" : "DELETE", bucket, { query: { [setting]: "" }, body: body || undefined, headers });
  await explained(written, { PreconditionFailed: shared("changedMeanwhile") });
}

export const element = (name: string, ...content: string[]) => `<${name}>${content.join("")}</${name}>`;
export const field = (name: string, text: string | number | boolean) => element(name, escapeXml(String(text)));

export function toXml(from: Element): string {
  const { localName, children, textContent } = from;
  return children.length > 0 ? element(localName, ...[...children].map(toXml)) : field(localName, textContent);
}

/** What a form shows of a rule: the XML of its children, by their name. */
export type Parts = Record<string, string>;

/** The content of a rule after an edit. Children that the form does not show, or that were not edited, stay as they are. */
export function edited(rule: Element | undefined, before: Parts, after: Parts): string {
  const changed = Object.keys(after).filter((name) => !rule || after[name] !== before[name]);
  const kept = [...(rule?.children ?? [])].filter((child) => !changed.includes(child.localName));
  return [...kept.map(toXml), ...changed.map((name) => after[name])].join("");
}

const RULE_LISTS = {
  lifecycle: ["LifecycleConfiguration", "Rule"],
  cors: ["CORSConfiguration", "CORSRule"],
  replication: ["ReplicationConfiguration", "Rule"],
} as const;
export type RuleList = keyof typeof RULE_LISTS;

// A part of the lifecycle configuration that travels in a header.
const TRANSITION_SIZE = "x-amz-transition-default-minimum-object-size";

/** A configuration cannot mix rules with a Filter and old ones with a bare Prefix, so the old form becomes a Filter. */
function withFilter(rule: Element, list: RuleList): Element {
  for (const prefix of xmlAll(rule, "Prefix")) {
    prefix.replaceWith(parseXml(element("Filter", toXml(prefix))));
    // The old form of a replication rule sends delete markers without saying so.
    if (list === "replication" && xmlAll(rule, "DeleteMarkerReplication").length === 0) {
      rule.append(parseXml(element("DeleteMarkerReplication", field("Status", "Enabled"))));
    }
  }
  return rule;
}

export async function readRules(bucket: string, list: RuleList, signal?: AbortSignal) {
  const reply = await readSetting(bucket, list, signal);
  const transitionSize = reply?.headers.get(TRANSITION_SIZE);
  const root = parseXml(reply?.text ?? "<None/>");
  return {
    rules: xmlAll(root, RULE_LISTS[list][1]).map((rule) => withFilter(rule, list)),
    role: list === "replication" ? field("Role", xmlText(root, "Role")) : "",
    headers: { ...ifUnchanged(reply), ...(transitionSize ? { [TRANSITION_SIZE]: transitionSize } : {}) },
  };
}

/**
 * Replaces `old` by a rule with `content`. Without `old` it appends, and without `content` it deletes. It works on the rules as
 * they are stored at this moment, and fails if `old` is no longer among them.
 */
export async function changeRule(bucket: string, list: RuleList, old: Element | undefined, content?: string): Promise<void> {
  const [rootName, ruleName] = RULE_LISTS[list];
  const { rules, role, headers } = await readRules(bucket, list);
  const texts = rules.map(toXml);
  const index = old ? texts.indexOf(toXml(old)) : texts.length;
  if (index < 0) throw new Error(shared("changedMeanwhile"));
  texts.splice(index, 1, content === undefined ? "" : element(ruleName, content));
  const body = texts.join("");
  await writeSetting(bucket, list, body && element(rootName, role, body), headers);
}
