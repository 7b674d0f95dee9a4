/**
 * Records a service as a developer does: starts it, uses it once it has printed `port NUMBER`, and interrupts
 * it.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished } from "vitest";
import { bin } from "../../support/cli.ts";

export type Send = (request: string, body?: object, headers?: object) => Promise<Record<string, string>>;

export async function recordCommand(
  command: readonly string[],
  { cwd, env, node = process.execPath }: { cwd: string; env: Record<string, string>; node?: string },
  use: (send: Send, origin: string) => Promise<unknown>,
) {
  const child = spawn(node, [bin, "record", "--yes", "--", ...command], {
    cwd,
    env: { ...process.env, ...env },
  });
  onTestFinished(() => void child.kill("SIGTERM"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += chunk));
  await expect.poll(() => output).toMatch(/^port \d+\n/m);
  const origin = `http://127.0.0.1:${/^port (\d+)/m.exec(output)?.[1]}`;
  await use(async (request, body, headers) => {
    const [method, path] = request.split(" ");
    const init = {
      method,
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify(body),
    };
    const response = await fetch(origin + path, init as RequestInit);
    expect(response.ok, `${request}\n${output}`).toBe(true);
    return response.json().catch(() => ({})) as Promise<Record<string, string>>;
  }, origin);
  child.kill("SIGINT");
  const [code] = await once(child, "close");
  return { code, output };
}
