import { request } from "node:http";
import { Readable } from "node:stream";
import { setTimeout as wait } from "node:timers/promises";
import { GetObjectCommand, S3 } from "@aws-sdk/client-s3";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";
import { defineSystem, program, s3, smtp } from "cache-sim/node";
import { createTransport } from "nodemailer";

const AWS = "s3.eu-west-1.amazonaws.com";
const Bucket = "photos";
const clientOf = (settings = {}) =>
  new S3({ region: "eu-west-1", credentials: { accessKeyId: "any", secretAccessKey: "any" }, ...settings });
const outcome = (work) =>
  work.then(
    () => "ok",
    (error) => error.responseCode ?? error.code ?? error.name,
  );
const quick = { delayMs: [0, 0], trouble: {} };
const troubled = { ...quick, trouble: { busy: 0.25, broken: 0.25, lost: 0.25 } };
const many = (work) => Promise.all(Array.from({ length: 20 }, (_, index) => outcome(work(String(index)))));

export const system = defineSystem({
  machines: {
    app: program("./idle.mjs"),
    [AWS]: s3({ ...quick, buckets: [Bucket] }),
    minio: s3({ ...troubled, buckets: [Bucket], port: 9000 }),
    "smtp.example.com": smtp(quick),
    relay: smtp({ ...troubled, port: 1025 }),
  },
  operations: {
    objects: {
      async run() {
        const client = clientOf();
        const put = (Key, Body, more) => client.putObject({ Bucket, Key, Body, ...more });
        const get = async (Key, more) =>
          (await client.getObject({ Bucket, Key, ...more })).Body.transformToString();
        const { ETag } = await put("a/é b+", "first");
        await put("stream", Readable.from(["str", "eam"]), { ContentLength: 6, Metadata: { owner: "me" } });
        const parts = { Bucket, Key: "parts" };
        const { UploadId } = await client.createMultipartUpload(parts);
        const part = await client.uploadPart({ ...parts, UploadId, PartNumber: 1, Body: "part" });
        const MultipartUpload = { Parts: [{ PartNumber: 1, ETag: part.ETag }] };
        await client.completeMultipartUpload({ ...parts, UploadId, MultipartUpload });
        await client.copyObject({ Bucket, Key: "copy", CopySource: "photos/stream" });
        const listed = await client.listObjectsV2({ Bucket, Delimiter: "/" });
        await client.deleteObjects({ Bucket, Delete: { Objects: [{ Key: "copy" }] } });
        const broken = request(`http://${AWS}/photos/stream`, {
          method: "PUT",
          headers: { "content-length": 9 },
        });
        broken.on("error", () => {}).write("half");
        await wait(30);
        broken.destroy();
        const url = await getSignedUrl(client, new GetObjectCommand(parts));
        return {
          listed: [...listed.CommonPrefixes, ...listed.Contents].map(({ Prefix, Key }) => Prefix ?? Key),
          range: await get("stream", { Range: "bytes=1-2" }),
          missing: await outcome(get("copy")),
          presigned: await (await fetch(url)).text(),
          create: await outcome(put("stream", "", { IfNoneMatch: "*" })),
          race: (
            await Promise.all([1, 2].map(() => outcome(put("a/é b+", "second", { IfMatch: ETag }))))
          ).toSorted((a, b) => b.length - a.length),
        };
      },
    },
    mails: {
      async run() {
        for (const port of [587, 465]) {
          const auth = { user: "any", pass: "any" };
          await createTransport({ host: "smtp.example.com", port, requireTLS: true, auth }).sendMail({
            from: "Shop <shop@example.com>",
            to: "you@example.com",
            bcc: "audit@example.com",
            subject: `Reçu ${port}`,
            text: "5 €",
            attachments: [{ filename: "a.txt", content: "hi" }],
          });
        }
      },
    },
    "troubled-objects": {
      run() {
        const client = clientOf({ endpoint: "http://minio:9000", forcePathStyle: true, maxAttempts: 1 });
        return many((Key) => client.putObject({ Bucket, Key, Body: Key }));
      },
    },
    "troubled-mails": {
      run: () =>
        many((subject) =>
          createTransport("smtp://relay:1025").sendMail({
            from: "a@example.com",
            to: "b@example.com",
            subject,
          }),
        ),
    },
  },
});
