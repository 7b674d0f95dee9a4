import { z } from "zod";
import { acceptOnly, idleTimeout, reset, slowReader } from "./connection-faults.ts";
import { aimed } from "./aimed.ts";
import { bitRot, fullDisk, slowDisk, syncFailure, tornWrite } from "./disk-faults.ts";
import { clockDrift, clockJump, clockOffset } from "./clock-faults.ts";
import { clog, swizzleClog } from "./clog.ts";
import { congestion, corrupt, duplicate, jitter, loss, reorder, slow, slowLink } from "./message-faults.ts";
import { crash, crashAt, crashPoint, halfOpen, powerLoss } from "./crashes.ts";
import { crashLoop } from "./crash-loop.ts";
import { dnsFailure, slowDns, staleDns } from "./dns.ts";
import type { AnyFaultKind } from "./fault-kind.ts";
import { killProcess, pause, slowCpu } from "./cpu-faults.ts";
import { foreignDisk, newName, olderDisk } from "./operator-faults.ts";
import { partition } from "./partition.ts";
import { portProbe } from "./port-probe.ts";
import { rollingPartition } from "./rolling-partition.ts";
import { rollingRestart } from "./rolling-restart.ts";
import { originOutage, slowOrigin } from "./origin-faults.ts";
import { term } from "./term.ts";
import { blockedLoop } from "./blocked-loop.ts";

/** All fault kinds. Register a new kind here. */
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
  slowOrigin,
  originOutage,
  olderDisk,
  foreignDisk,
  newName,
  term,
  blockedLoop,
] as const;

type SchemasOf<Kinds extends readonly AnyFaultKind[]> = { [At in keyof Kinds]: Kinds[At]["faultSchema"] };

export const faultKinds: readonly AnyFaultKind[] = KINDS;

export const faultSchema = z.discriminatedUnion(
  "kind",
  faultKinds.map((kind) => kind.faultSchema) as unknown as SchemasOf<typeof KINDS>,
);

export type Fault = z.infer<typeof faultSchema>;
export type { AnyFaultKind };

const BY_NAME: ReadonlyMap<string, AnyFaultKind> = new Map(faultKinds.map((each) => [each.kind, each]));

export function faultKind(kind: string): AnyFaultKind | undefined {
  return BY_NAME.get(kind);
}

/** Looks up the definition of a validated fault's kind, and throws if there is none. */
export function kindOfFault({ kind }: { readonly kind: string }): AnyFaultKind {
  const found = faultKind(kind);
  if (found === undefined) throw new Error(`no fault is called "${kind}"`);
  return found;
}
