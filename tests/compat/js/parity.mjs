// minio-js for minio_parity.py. Prints [name, result] for each call.
import { Agent } from "node:http";
import { text } from "node:stream/consumers";
import * as Minio from "minio";

const [endPoint, port] = process.env.HOST.split(":");
const { ACCESS_KEY: accessKey, SECRET_KEY: secretKey } = process.env;
const transportAgent = new Agent({ keepAlive: false }); // MinIO closes the connection after some refusals
const s3 = new Minio.Client({
  endPoint, port: Number(port), useSSL: false, accessKey, secretKey, partSize: 5 << 20, transportAgent,
});
const bucket = "script";

async function report(name, call) {
  const result = await call().catch((error) => {
    if (!(error instanceof Minio.S3Error)) throw error;
    return { failed: error.code };
  });
  console.log(JSON.stringify([name, result ?? null]));
}

const anonymous = async (key) => (await fetch(`http://${process.env.HOST}/${bucket}/${key}`)).status;

await report("makeBucket", () => s3.makeBucket(bucket, "eu-west-1"));
for (const key of ["a+b", "a b"]) await report(`putObject ${key}`, () => s3.putObject(bucket, key, key));
await report("copyObject", async () => {
  await s3.copyObject(bucket, "copy", `/${bucket}/a+b`);
  return text(await s3.getObject(bucket, "copy"));
});
for (const when of ["first", "again"]) {
  await report(`conditional putObject, ${when}`, () =>
    s3.putObject(bucket, "parts", Buffer.alloc(6 << 20), 6 << 20, { "If-None-Match": "*" }));
}
await report("putObject with an ACL", async () => {
  await s3.putObject(bucket, "acl", "x", 1, { "x-amz-acl": "public-read" });
  return anonymous("acl");
});
await report("listObjectsV2", async () => (await s3.listObjectsV2(bucket, "", true).toArray()).map((each) => each.name));
await report("presignedPutObject from a browser", async () => {
  const headers = { origin: "http://app.test" };
  const answer = await fetch(await s3.presignedPutObject(bucket, "sent", 600), { method: "PUT", body: "x", headers });
  return [answer.status, answer.headers.has("access-control-allow-origin")];
});
await report("setBucketLifecycle", async () => {
  await s3.setBucketLifecycle(bucket, { Rule: [{ ID: "all", Status: "Enabled", Expiration: { Days: 9 } }] });
  return (await s3.getBucketLifecycle(bucket)).Rule.Expiration;
});
await report("setBucketPolicy", async () => {
  const read = { Effect: "Allow", Principal: { AWS: ["*"] }, Action: ["s3:GetObject"], Resource: [`arn:aws:s3:::${bucket}/c*`] };
  await s3.setBucketPolicy(bucket, JSON.stringify({ Version: "2012-10-17", Statement: [read] }));
  return [await anonymous("copy"), await anonymous("sent")];
});
await report("setBucketNotification", async () => {
  const queue = new Minio.QueueConfig(Minio.buildARN("minio", "sqs", "", "HOOK", "webhook"));
  queue.addEvent(Minio.ObjectCreatedAll);
  queue.addFilterSuffix(".jpg");
  const configuration = new Minio.NotificationConfig();
  configuration.add(queue);
  await s3.setBucketNotification(bucket, configuration);
  return (await s3.getBucketNotification(bucket)).QueueConfiguration.map(({ Queue, Event, Filter }) => [Queue, Event, Filter]);
});
await report("removeObjects", () => s3.removeObjects(bucket, ["a+b", "nothing"]));
await report("removeBucket", () => s3.removeBucket(bucket));
