/** The studies whose winners are deployed. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { StudyReport } from "../../../sim/experiments/study/explore.ts";
import { defined } from "../../../test/support/defined.ts";

/**
 * This is long enough that a busy computer adds little to it, and far beyond what the default timing suits.
 */
export const ONE_WAY_MS = 400;
export const PER_SECOND = 10;
export const KEYS = 1000;

export const studyOf = (policy: string): string => `name: small
story: Which timing suits three distant sites?
scenario:
  cluster: { machines: 3 }
  network: { latency: { kind: constant, delay: ${ONE_WAY_MS}ms } }
  workload:
    { clients: 3, rate: ${PER_SECOND}/s, arrivals: even, keys: ${KEYS}, mix: { get: 1, set: 1 }, deadline: 8s, begins: 16s, warmUp: 12s }
  phases: { safety: 45s, settle: 9s, audit: 20s }
policies: [${policy}]
settings:
  usual: {}
  patient: { timing: { retryMs: 1200ms, retryMsMax: 4s } }
measures: [messages, read-p50, write-p50]
cost: messages
bounds: ["availability >= 90%"]
seeds: 2
confirmSeeds: 0
`;

/** Each request in flight needs a connection, so the delay under load is shorter. */
export const LOADED = { oneWayMs: 100, warmUpMs: 4000, measuredMs: 10_000, valueLength: 100 };

export const loadedStudyOf = (policy: string, perSecond: number, cpu: string): string => `name: small
story: What do clients see at half of the capacity?
scenario:
  cluster: { machines: 3 }
  cpu: ${cpu}
  network: { latency: { kind: constant, delay: ${LOADED.oneWayMs}ms } }
  workload:
    { clients: 3, rate: ${perSecond}/s, keys: ${KEYS}, valueLength: ${LOADED.valueLength}, mix: { get: 1, set: 1 }, deadline: 8s, begins: 5s, warmUp: 2s }
  phases: { safety: 8s, settle: 2s, audit: 20s }
policies: [${policy}]
settings:
  patient: { timing: { retryMs: 1200ms, retryMsMax: 4s } }
measures: [messages, read-p50, write-p50]
bounds: ["write-node-tolerance >= 1"]
seeds: 2
confirmSeeds: 0
`;

export interface Explored {
  readonly report: StudyReport;
  readonly stdout: string;
  /** The winner's configuration for servers. */
  readonly config: string;
  readonly configFile: string;
}

export function explore(study: string, cwd: string): Explored {
  writeFileSync(join(cwd, "small.yaml"), study);
  const args = [
    resolve("bin/cache-sim.js"),
    "explore",
    "small.yaml",
    "--out",
    "out",
    "--workers",
    "1",
    "--full",
  ];
  const stdout = execFileSync(process.execPath, args, { cwd, encoding: "utf8", stdio: "pipe" });
  const report = JSON.parse(readFileSync(join(cwd, "out/small.json"), "utf8")) as StudyReport;
  const config = defined(report.deployments?.[0]?.serverConfig);
  const configFile = join(cwd, "server.yaml");
  writeFileSync(configFile, config);
  return { report, stdout, config, configFile };
}
