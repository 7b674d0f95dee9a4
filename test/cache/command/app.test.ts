import { run } from "@stricli/core";
import { expect, test } from "vitest";
import { createApp, type ServerContext } from "../../../src/command/app.ts";

test.each([
  [["--password="], "--password: the value is empty"],
  [["--password", ""], "--password: the value is empty"],
  [["--password", "--port", "0"], "--password: the value is empty"],
  [["--secret=null"], "--secret: the value is null"],
  [["--tls-cert="], "--tls-cert: the value is empty"],
  [["--tls-key=-----BEGIN PRIVATE KEY-----\nkettle"], "--tls-key: the value has a line break"],
  [["--password", "tea", "kettle"], "may be part of a secret"],
  [["--password", "--kettle"], "may be part of a secret"],
  [["--secret", "-kettle"], "may be part of a secret"],
  [["--password=kettle", "--password=kettle"], "--password is given twice"],
  [["--pasword=kettle"], 'did you mean "--password"'],
])("the arguments %j are rejected without printing the password", async (args, cause) => {
  let output = "";
  const stream = { write: (text: string) => void (output += text) };
  const process = { env: {}, stdout: stream, stderr: stream } as unknown as ServerContext["process"];
  const app = createApp("phyxius-cache", args, () => Promise.reject(new Error("started")));
  await run(app, args, { process });
  expect(output).toContain(cause);
  expect(output).not.toContain("kettle");
});
