import { z } from "zod";
import { acceptOnly } from "./accept-only.ts";
import { aimed } from "./aimed.ts";
import { bitRot } from "./bit-rot.ts";
import { clockDrift } from "./clock-drift.ts";
import { clockJump, clockOffset } from "./clock-step.ts";
import { clog } from "./clog.ts";
import { congestion } from "./congestion.ts";
import { crashAt } from "./crash-at.ts";
import { crashLoop } from "./crash-loop.ts";
import { crashPoint } from "./crash-point.ts";
import { crash } from "./crash.ts";
import { dnsFailure, slowDns, staleDns } from "./dns.ts";
import type { AnyFaultKind, FaultWindow, FaultyCluster, Outage } from "./fault-kind.ts";
import { fullDisk } from "./full-disk.ts";
import { halfOpen } from "./half-open.ts";
import { idleTimeout } from "./idle-timeout.ts";
import { jitter } from "./jitter.ts";
import { killProcess } from "./kill-process.ts";
import { corrupt, duplicate, loss, reorder } from "./lossy-link.ts";
import { partition } from "./partition.ts";
import { pause } from "./pause.ts";
import { portProbe } from "./port-probe.ts";
import { powerLoss } from "./power-loss.ts";
import { reset } from "./reset.ts";
import { rollingPartition } from "./rolling-partition.ts";
import { rollingRestart } from "./rolling-restart.ts";
import { slowCpu } from "./slow-cpu.ts";
import { slowDisk } from "./slow-disk.ts";
import { slowLink } from "./slow-link.ts";
import { slowReader } from "./slow-reader.ts";
import { slow } from "./slow.ts";
import { swizzleClog } from "./swizzle-clog.ts";
import { syncFailure } from "./sync-failure.ts";
import { tornWrite } from "./torn-write.ts";

/** Every kind of fault. To add one, write its file and name it here. */
const KINDS = [
  partition,
  rollingPartition,
  crash,
  crashPoint,
  crashAt,
  crashLoop,
  rollingRestart,
  pause,
  slowCpu,
  killProcess,
  slow,
  slowLink,
  loss,
  duplicate,
  reorder,
  clockOffset,
  clockDrift,
  clockJump,
  powerLoss,
  tornWrite,
  bitRot,
  fullDisk,
  slowDisk,
  syncFailure,
  corrupt,
  congestion,
  clog,
  swizzleClog,
  halfOpen,
  reset,
  acceptOnly,
  slowReader,
  staleDns,
  dnsFailure,
  slowDns,
  idleTimeout,
  portProbe,
  jitter,
  aimed,
] as const;

type SchemasOf<Kinds extends readonly AnyFaultKind[]> = { [At in keyof Kinds]: Kinds[At]["faultSchema"] };

export const faultKinds: readonly AnyFaultKind[] = KINDS;

export const faultSchema = z.discriminatedUnion(
  "kind",
  faultKinds.map((kind) => kind.faultSchema) as unknown as SchemasOf<typeof KINDS>,
);

export type Fault = z.infer<typeof faultSchema>;
export type { AnyFaultKind };

export function faultKind(kind: string): AnyFaultKind | undefined {
  return faultKinds.find((candidate) => candidate.kind === kind);
}

/** When a fault keeps machines down. */
export function outagesOf(kind: AnyFaultKind, fault: FaultWindow, cluster: FaultyCluster): readonly Outage[] {
  const { startMs, endMs } = fault;
  return (
    kind.outages?.(fault, cluster) ??
    kind.forgets(fault, cluster).map((machine) => ({ machine, startMs, endMs }))
  );
}
