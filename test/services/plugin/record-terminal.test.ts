import { PassThrough } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import type { CliProcess } from "../../../sim/cli/context.ts";
import { startCommand } from "../../../sim/services/plugin/record/user-command.ts";
import { guardStream } from "../../../sim/engine/files/output.ts";
import { givenSecrets, knownSecrets } from "../../../sim/engine/text/secrets.ts";

function started(code: string) {
  const [stdin, screen] = [new PassThrough(), new PassThrough()];
  let shown = "";
  screen.on("data", (chunk) => (shown += chunk));
  guardStream(screen, {});
  const streams = { stdin, stdout: screen, stderr: screen } as unknown as CliProcess;
  const command = startCommand(streams, [process.execPath, "-e", code], process.env, true);
  return { stdin, command, shown: () => shown };
}

test("on a terminal, record hides secrets in its own output but leaves the service's log unchanged", async () => {
  onTestFinished(() => [givenSecrets, knownSecrets].forEach((each) => each.forget()));
  givenSecrets.add("tulip-orbit-4471");
  const { command, shown } = started('console.log("open /verify?token=k3Jx9Qp2LmZ8vB7n")');
  await expect.poll(shown).toContain("\n");
  command.say(["refused: tulip-orbit-4471"]);
  await expect.poll(shown).toBe("open /verify?token=k3Jx9Qp2LmZ8vB7n\nrefused: [hidden]\n");
});

test("Ctrl-D declines a confirmation prompt and ends the line", async () => {
  const { stdin, command, shown } = started("");
  const answer = command.confirm(["A store"], "Copy it?", new AbortController().signal);
  stdin.end();
  expect(await answer).toBe(false);
  await expect.poll(shown).toBe("A store\nCopy it? [y/N] \n");
});
