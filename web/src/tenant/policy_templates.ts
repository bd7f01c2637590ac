// Statements for the commonest needs, which the policy editor appends to a document.
import { caller } from "./shared";

export type Input = "bucket" | "folder" | "user" | "provider" | "client";
export type Inputs = Record<Input, string>;

const READ = ["s3:GetObject", "s3:GetObjectVersion"];
const WRITE = [...READ, "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"];

const bucketArn = (bucket: string) => `arn:aws:s3:::${bucket}`;
const iamArn = (resource: string) => `arn:aws:iam::${caller().tenant}:${resource}`;
const principal = (user: string) => ({ Principal: { AWS: user.startsWith("arn:") ? user : iamArn(`user/${user}`) } });

/** The pattern of the keys in a folder. Wildcards in its name stand for themselves. */
function keysIn(folder: string): string {
  const path = folder.replace(/^\/+|\/+$/g, "").replace(/[*?$]/g, (special) => `\${${special}}`);
  return path ? `${path}/*` : "*";
}

function access({ bucket, folder }: Inputs, actions: string[], who: object = {}): object[] {
  const keys = keysIn(folder);
  const within = keys === "*" ? {} : { Condition: { StringLike: { "s3:prefix": keys } } };
  const ofBucket = ["s3:GetBucketLocation", ...(actions === WRITE && keys === "*" ? ["s3:ListBucketMultipartUploads"] : [])];
  return [
    { Effect: "Allow", ...who, Action: "s3:ListBucket", Resource: bucketArn(bucket), ...within },
    { Effect: "Allow", ...who, Action: actions, Resource: `${bucketArn(bucket)}/${keys}` },
    { Effect: "Allow", ...who, Action: ofBucket, Resource: bucketArn(bucket) },
  ];
}

const template = (inputs: Input[], statements: (given: Inputs) => object[]) => ({ inputs, statements });

export const TEMPLATES = {
  readBucket: template(["bucket", "folder"], (given) => access(given, READ)),
  writeBucket: template(["bucket", "folder"], (given) => access(given, WRITE)),
  listBuckets: template([], () => [{ Effect: "Allow", Action: "s3:ListAllMyBuckets", Resource: "*" }]),
  viewUsage: template([], () => [{ Effect: "Allow", Action: "gabion:ViewUsage", Resource: "*" }]),

  userReads: template(["user", "folder"], (given) => access(given, READ, principal(given.user))),
  userWrites: template(["user", "folder"], (given) => access(given, WRITE, principal(given.user))),
  everyoneReads: template(["folder"], ({ bucket, folder }) => [
    { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: `${bucketArn(bucket)}/${keysIn(folder)}` },
  ]),
  requireTls: template([], ({ bucket }) => [
    {
      Effect: "Deny",
      Principal: "*",
      Action: "s3:*",
      Resource: [bucketArn(bucket), `${bucketArn(bucket)}/*`],
      Condition: { Bool: { "aws:SecureTransport": "false" } },
    },
  ]),

  trustUser: template(["user"], ({ user }) => [{ Effect: "Allow", ...principal(user), Action: "sts:AssumeRole" }]),
  trustTenant: template([], () => [{ Effect: "Allow", ...principal(iamArn("root")), Action: "sts:AssumeRole" }]),
  trustProvider: template(["provider", "client"], ({ provider, client }) => {
    const name = provider.replace(/^https?:\/\//i, "");
    return [
      {
        Effect: "Allow",
        Principal: { Federated: iamArn(`oidc-provider/${name}`) },
        Action: "sts:AssumeRoleWithWebIdentity",
        Condition: { StringEquals: { [`${name}:aud`]: client } },
      },
    ];
  }),
};

export const TEMPLATES_OF = {
  identity: ["readBucket", "writeBucket", "listBuckets", "viewUsage"],
  bucket: ["userReads", "userWrites", "everyoneReads", "requireTls"],
  trust: ["trustUser", "trustTenant", "trustProvider"],
} as const;
