import { describe, expect, test } from "vitest";
import { cachePrograms } from "../../../sim/cache/adapter/processes.ts";
import { messageTapsOf, follow } from "../../../sim/experiments/real/message-taps.ts";
import { MachineStopped } from "../../../sim/engine/world/machines/hooks.ts";
import type { MachineEnv } from "../../../sim/engine/world/machines/machine-env.ts";
import { FRAME, FrameBatch } from "../../../src/cluster/frames.ts";
import { createCodec } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";

/** A message and a ping, as they come over a connection. */
function connectionBytes(): Uint8Array {
  const codec = createCodec({ frameBytesMax: 10_000 });
  const batch = new FrameBatch();
  batch.add(FRAME.ping, new Uint8Array(0));
  batch.add(FRAME.message, codec.encode({ type: "ping", incarnation: 1, request: 1 }));
  const pieces: Uint8Array[] = [];
  batch.writeTo((piece) => pieces.push(piece));
  return Buffer.concat(pieces);
}

describe("the message observers of faults that wait for a message", () => {
  const crash = { kind: "crash", startMs: 1, endMs: 9, machine: "n2" } as const;
  const plan = cachePlan({
    faults: [{ ...crash, when: { machine: "n1", sends: ["ping"], number: 1, lastsMs: 1 } }],
  });

  test("detect sent and received messages, even when split across chunks", () => {
    const heard: string[] = [];
    const ear = messageTapsOf("n1", plan, cachePrograms, (verb, name) => heard.push(`${verb} ${name}`))?.();
    const bytes = connectionBytes();
    ear?.sent(bytes.subarray(0, 7));
    expect(heard).toEqual([]);
    ear?.sent(bytes.subarray(7));
    ear?.received(bytes);
    expect(heard).toEqual(["sends ping", "receives ping"]);
  });

  test("are not installed on a machine that no fault waits for", () => {
    expect(messageTapsOf("n2", plan, cachePrograms, () => {})).toBeUndefined();
  });
});

test("log entries and coverage marks from a real process are forwarded to the simulator, and its crash points do not throw", () => {
  const seen: string[] = [];
  const env = {
    journal: ({ type }) => seen.push(type),
    hooks: {
      maybe: () => false,
      sometimes: (probe) => seen.push(probe),
      crashpoint(point) {
        throw new MachineStopped(point);
      },
    },
  } satisfies Pick<MachineEnv, "journal" | "hooks">;
  const note = { type: "noted", operation: null, edge: null, data: null };
  follow(env, { kind: "note", note, waits: false });
  follow(env, { kind: "hook", point: "probe", name: "hedged", waits: false });
  follow(env, { kind: "hook", point: "crashpoint", name: "before-store", waits: true });
  expect(seen).toEqual(["noted", "hedged"]);
});
