import { run } from "../../engine/run/run.ts";
import type { System } from "../../engine/contract/system.ts";
import { namesFrom } from "../../engine/plan/scenario/scenario-names.ts";
import { type Comparison, judged, measuredShare } from "./comparison.ts";
import { COORDINATOR, foreignKeys, QUIET_NETWORK, quietPlan } from "./quiet-plan.ts";

interface FanOut {
  readonly width: number;
  readonly slowShare: number;
  readonly requests: number;
  readonly published: number;
}

/** The examples in J. Dean, L. Barroso, "The tail at scale" (Communications of the ACM 56(2), 2013). */
const FAN_OUTS: readonly FanOut[] = [
  { width: 100, slowShare: 0.01, requests: 1000, published: 0.634 },
  { width: 2000, slowShare: 0.0001, requests: 60, published: 0.181 },
];
const SLOW_MS = 1000;

/**
 * Measures how often a request that reads `width` keys in parallel is slow. Each key is on one machine, which
 * is sometimes slow.
 */
export async function validateFanOut(system: System): Promise<Comparison[]> {
  const findings: Comparison[] = [];
  for (const fanOut of FAN_OUTS) {
    const { width, slowShare, requests, published } = fanOut;
    const what = `some of ${width} answers is slow, each with p = ${slowShare}`;
    const share = measuredShare(await countSlow(system, fanOut), requests);
    findings.push(judged({ table: "fan-out", what, published, ...share }, 0.0005));
  }
  return findings;
}

async function countSlow(system: System, { width, slowShare, requests }: FanOut): Promise<number> {
  const machines = namesFrom(4, "n");
  const clients = Array.from({ length: width }, (_, index) => ({ id: `c${index}`, machine: COORDINATOR }));
  const parts = [
    { weight: 1 - slowShare, kind: "constant" as const, ms: 1 },
    { weight: slowShare, kind: "constant" as const, ms: SLOW_MS },
  ];
  const plan = quietPlan(system, {
    policy: "quorum(read=1,write=1)",
    cluster: { machines, replication: 1 },
    clients,
    network: { ...QUIET_NETWORK, messages: { "read-reply": { latency: { kind: "mixture", parts } } } },
  });
  const keys = foreignKeys(system, plan, width);
  const operations = Array.from({ length: requests }, (_, request) =>
    clients.map(({ id }, index) => ({
      id: `${id}#${request}`,
      client: id,
      atMs: request * 10 * SLOW_MS,
      f: "get",
      key: keys[index] as string,
    })),
  ).flat();
  const { record } = await run({ ...plan, operations }, { system, invariants: [] });
  const slow = record.history.filter(({ callUs, returnUs }) => returnUs - callUs >= SLOW_MS * 1000);
  return new Set(slow.map(({ callUs }) => callUs)).size;
}
