// minio's client for JavaScript, with its defaults.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import * as Minio from "minio";

const MiB = 1024 * 1024;
const Bucket = "first";
const { hostname, port } = new URL(process.env.ENDPOINT);
const client = new Minio.Client({
  endPoint: hostname, port: Number(port), useSSL: false, accessKey: process.env.AWS_ACCESS_KEY_ID,
  secretKey: process.env.AWS_SECRET_ACCESS_KEY,
});

const passed = (area, name) => console.log(`passed ${area}: ${name}`);
// Bytes that follow from the seed alone.
const bytes = (seed, size) => createHash("shake256", { outputLength: size }).update(String(seed)).digest();
const read = async (key, options) => buffer(await client.getObject(Bucket, key, options));
const all = (listing) => Readable.from(listing).toArray();

async function objects() {
  for (const size of [0, 1, 1000, 70_000, 9 * MiB]) {
    const data = bytes(size, size);
    await client.putObject(Bucket, `size/${size}`, data, size, { "Content-Type": "text/x-test", colour: "blue" });
    assert.ok((await read(`size/${size}`)).equals(data), `${size} bytes`);
  }
  passed("objects", "contents of all sizes");
  const { size, metaData } = await client.statObject(Bucket, "size/1000");
  assert.deepEqual([size, metaData["content-type"], metaData.colour], [1000, "text/x-test", "blue"]);
  passed("objects", "metadata");
  const part = await buffer(await client.getPartialObject(Bucket, `size/${9 * MiB}`, 8 * MiB - 5, 10));
  assert.ok(part.equals(bytes(9 * MiB, 9 * MiB).subarray(8 * MiB - 5, 8 * MiB + 5)));
  passed("objects", "ranges");
  await client.copyObject(Bucket, "copy ü+%", `/${Bucket}/size/1000`);
  assert.ok((await read("copy ü+%")).equals(bytes(1000, 1000)));
  for (const key of ["a+b", "a b"]) await client.putObject(Bucket, key, key);
  await client.copyObject(new Minio.CopySourceOptions({ Bucket, Object: "a+b" }),
    new Minio.CopyDestinationOptions({ Bucket, Object: "a copy" }));
  assert.equal(String(await read("a copy")), "a+b");
  passed("objects", "copies");
  await assert.rejects(client.getObject(Bucket, "absent"), { code: "NoSuchKey" });
  await assert.rejects(client.statObject(Bucket, "absent"), { code: "NotFound" });
  passed("objects", "errors by their codes");
}

async function multipart() {
  const data = bytes("parts", 70 * MiB); // this client's parts are 64 MiB
  await writeFile("parts.in", data);
  await client.fPutObject(Bucket, "parts", "parts.in");
  assert.ok((await read("parts")).equals(data));
  assert.match((await client.statObject(Bucket, "parts")).etag, /-2$/);
  passed("multipart", "a file");
  const create = (text) =>
    client.putObject(Bucket, "once", Readable.from([Buffer.from(text)]), undefined, { "If-None-Match": "*" });
  await create("first");
  await assert.rejects(create("second"), { code: "PreconditionFailed" });
  assert.equal(String(await read("once")), "first");
  passed("multipart", "a conditional stream");
}

async function access() {
  const put = await client.presignedPutObject(Bucket, "signed ü+%", 60);
  assert.equal((await fetch(put, { method: "PUT", body: "text" })).status, 200);
  assert.equal(await (await fetch(await client.presignedGetObject(Bucket, "signed ü+%", 60))).text(), "text");
  passed("access", "presigned URLs");
  const policy = client.newPostPolicy();
  policy.setBucket(Bucket);
  policy.setKey("form");
  policy.setContentLengthRange(1, 10);
  policy.setExpires(new Date(Date.now() + 60_000));
  const { postURL, formData } = await client.presignedPostPolicy(policy);
  const send = (text) => {
    const form = new FormData();
    for (const [name, value] of Object.entries(formData)) form.append(name, value);
    form.append("file", new Blob([text]));
    return fetch(postURL, { method: "POST", body: form });
  };
  assert.equal((await send("text")).status, 204);
  assert.equal((await send("more than ten bytes")).status, 400);
  passed("access", "presigned forms");
}

async function listings() {
  const keys = [];
  for (let i = 0; i < 11; ++i) keys.push(`list/${String(i).padStart(2, "0")} +%&<ü>`);
  for (const key of keys) await client.putObject(Bucket, key, "");
  for (const listing of [client.listObjects(Bucket, "list/"), client.listObjectsV2(Bucket, "list/")]) {
    assert.deepEqual((await all(listing)).map((entry) => entry.name), keys);
  }
  passed("listings", "both versions");
  await client.removeObjects(Bucket, keys);
  assert.deepEqual(await all(client.listObjectsV2(Bucket, "list/")), []);
  passed("objects", "many deleted at once");
}

async function versionsAndLocks() {
  await client.makeBucket("locked", "us-east-1", { ObjectLocking: true });
  await client.setObjectLockConfig("locked", { mode: "GOVERNANCE", unit: "Days", validity: 1 });
  const { versionId } = await client.putObject("locked", "key", "old");
  await client.putObject("locked", "key", "new");
  assert.equal(String(await buffer(await client.getObject("locked", "key", { versionId }))), "old");
  assert.equal((await all(client.listObjects("locked", "", true, { IncludeVersion: true }))).length, 2);
  passed("versions", "older versions");
  await assert.rejects(client.removeObject("locked", "key", { versionId }), { code: "AccessDenied" });
  await client.removeObject("locked", "key", { versionId, governanceBypass: true });
  passed("locks", "a bucket's retention, and its bypass");
}

async function settings() {
  await client.setObjectTagging(Bucket, "parts", { team: "storage" });
  assert.deepEqual(await client.getObjectTagging(Bucket, "parts"), [{ Key: "team", Value: "storage" }]);
  passed("settings", "tags");
  await client.setBucketEncryption(Bucket, { Rule: [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: "AES256" } }] });
  await client.getBucketEncryption(Bucket);
  passed("encryption", "a bucket's default");
}

await client.makeBucket(Bucket, "us-east-1");
for (const part of [objects, multipart, access, listings, versionsAndLocks, settings]) await part();
