import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "dynalite",
  args: ["--port", `${PORT}`],
  visit: (id) =>
    ["CreateTable", "DescribeTable"].map((action) => ({
      method: "POST",
      path: "/",
      headers: {
        "x-amz-target": `DynamoDB_20120810.${action}`,
        "x-amz-date": "20260101T000000Z",
        authorization: "AWS4-HMAC-SHA256 Credential=a, Signature=b, SignedHeaders=c",
      },
      body: {
        TableName: id,
        AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
        KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
        BillingMode: "PAY_PER_REQUEST",
      },
      expected: `"TableName":"${id}"`,
    })),
};

export const system = systemOf(application);
