/** Decodes the bytes of one connection, without a run. */
import type { Call } from "../../../sim/engine/contract/call.ts";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import { type CallLog, Connection } from "../../../sim/services/calls/connection.ts";
import type { Side } from "../../../sim/services/wire/decoder.ts";
import { type Attribution, finishCalls } from "../../../sim/services/calls/live-call.ts";
import { StepNames } from "../../../sim/services/calls/steps.ts";

export type Write = readonly [Side, string | Uint8Array];

const nobody = (): Attribution => ({
  origin: { operation: null, parent: null, stack: [], order: 0, isInLibrary: true },
  evidence: "context",
  activity: "",
});

/** @param size all writes after the first are cut into pieces of this size */
export function decodeCalls(writes: readonly Write[], size = Infinity, readBytes = Infinity): Call[] {
  let order = 0;
  const log: CallLog = {
    calls: [],
    secrets: new Secrets(),
    stepNames: new StepNames(new Secrets()),
    needsContent: true,
    hasSenders: false,
    listeners: new Set(),
    refusalBy: () => undefined,
    now: () => ({ timeUs: 0, event: -1, order: ++order }),
  };
  const connection = new Connection(log, 0, { client: "a", server: "b" }, 1, nobody);
  connection.connected();
  for (const [index, [side, data]] of writes.entries()) {
    const [bytes, step] = [Buffer.from(data), index === 0 ? Infinity : size];
    for (let at = 0; at < bytes.length; at += step)
      connection.wrote(side, bytes.subarray(at, at + step), nobody);
  }
  connection.read("server", Infinity);
  connection.read("client", readBytes);
  return finishCalls(log.calls, log.secrets);
}
