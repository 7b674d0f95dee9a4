import { S3 } from "@aws-sdk/client-s3";
import { s3, systemOf } from "../../../fixtures/effects/system.mjs";

const Bucket = "items";

export const system = systemOf(import.meta.url, s3({ buckets: [Bucket], trouble: {} }), () => {
  const credentials = { accessKeyId: "any", secretAccessKey: "any" };
  const client = new S3({ endpoint: "http://db", region: "eu-west-1", forcePathStyle: true, credentials });
  const list = async () => (await client.listObjectsV2({ Bucket })).Contents ?? [];
  const update = (id, name) =>
    client.putObject({ Bucket, Key: `${id}/item`, Body: JSON.stringify({ name }), Metadata: { name } });
  async function dumpOf({ Key }) {
    const { Body, ETag, Metadata } = await client.getObject({ Bucket, Key });
    return [Key, await Body.transformToString(), ETag, Metadata];
  }
  return {
    async insert(name) {
      const id = (await list()).length + 1;
      await update(id, name);
      return id;
    },
    update,
    remove: (id) => client.deleteObject({ Bucket, Key: `${id}/item` }),
    dump: async () => [
      await Promise.all((await list()).map(dumpOf)),
      (await client.listObjectsV2({ Bucket, Delimiter: "/" })).CommonPrefixes,
    ],
    churn: () => client.putObject({ Bucket, Key: "a/b/é", Body: Buffer.of(0, 255) }),
  };
});
