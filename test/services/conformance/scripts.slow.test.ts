import { randomBytes, randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { promisify } from "node:util";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { simulate } from "../../../sim/cli/entries/index.ts";
import { createNotes, type Place } from "./conversation.ts";
import { timerConversations } from "./conversations/timers.ts";
import { waitingConversations } from "./conversations/waiting.ts";
import { snippets } from "./script-snippets.ts";

const sleep = promisify(setTimeout);
const conversations = Object.entries({ ...timerConversations, ...waitingConversations }).map(
  ([name, conversation]) => {
    async function snippet(): Promise<unknown> {
      const { notes, ...notebook } = createNotes();
      await conversation({ timers: globalThis, ...notebook } as unknown as Place);
      return structuredClone(notes);
    }
    return [name, snippet] as const;
  },
);

afterEach(() => void vi.restoreAllMocks());

describe.each<[string, object]>([
  ["the cache", { nodes: 1 }],
  ["programs", { system: "./test/fixtures/idle/idle.sim.ts" }],
])("a script for %s", (_, options) => {
  async function inScript(snippet: () => unknown, seed = 1): Promise<unknown> {
    let result: unknown;
    await simulate({ ...options, seed, report: false }, async () => void (result = await snippet()));
    return result;
  }

  test.each([...Object.entries(snippets), ...conversations])(
    "behaves as in Node.js: %s",
    async (_name, snippet) => {
      expect(await inScript(snippet)).toEqual(await snippet());
    },
  );

  test("a sleep function imported before the run still uses virtual time", async () => {
    expect(await inScript(() => sleep(20_000, Date.now()).then((startMs) => Date.now() - startMs))).toBe(
      20_000,
    );
  });

  test("process.nextTick takes no virtual time after a test runner restores the real nextTick", async () => {
    const real: unknown = Reflect.get(process, "nextTick");
    const tookMs = await inScript(async () => {
      Reflect.set(process, "nextTick", real);
      const startMs = performance.now();
      for (let count = 0; count < 20; count++) await new Promise((resolve) => process.nextTick(resolve));
      return performance.now() - startMs;
    });
    expect(tookMs).toBe(0);
  });

  test("random ids depend only on the seed", async () => {
    const ids = (): string =>
      [randomBytes(8).toString("hex"), randomInt(1e9), crypto.getRandomValues(new Uint8Array(8))].join();
    const first = await inScript(ids);
    expect(await inScript(ids, 2)).not.toBe(first);
    expect(await inScript(ids)).toBe(first);
  });

  test("a stub of fetch works, and no request reaches a real server", async () => {
    let requestCount = 0;
    const server = createServer((_request, response) => response.end(String(++requestCount)));
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const get = async (): Promise<unknown> =>
      (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)).json();
    await expect(inScript(get)).rejects.toThrow(/fetch was used|expected one of the machines/);
    const spy = vi.spyOn(globalThis, "fetch");
    await expect(inScript(get)).rejects.toThrow("called the real fetch");
    expect(await get()).toBe(1);
    spy.mockImplementation(() => sleep(10, Response.json("stub")));
    expect(await inScript(get)).toBe("stub");
  });
});

test("warns about pooled random bytes and about a random buffer shared between seeds", async () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  const shared = new Uint8Array(16);
  await simulate({ nodes: 1, seeds: 2, scenario: "calm" }, () => {
    crypto.getRandomValues(new Uint8Array(16));
    crypto.getRandomValues(new Uint8Array(2688));
    crypto.getRandomValues(shared);
  });
  const warning: unknown = expect.stringMatching(/scripts.slow.test.ts.* other ids/);
  expect(warn.mock.calls).toEqual([[warning], [warning]]);
});

test("warns when a stored reference to randomBytes produces unseeded bytes", async () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  const stored = randomBytes;
  // Node.js 26 makes bytes without a job unless there is a callback.
  await simulate({ nodes: 1, seed: 1, scenario: "calm" }, () => [stored(8, () => {}), randomBytes(8)]);
  expect(warn.mock.calls).toEqual([
    [expect.stringMatching(/scripts.slow.test.ts.* do not come from the seed/)],
  ]);
});
