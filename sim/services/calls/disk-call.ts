/**
 * Represents a file or SQLite write as a call from a machine to itself, so that faults can target it like any
 * other call.
 */
import { dirname, relative } from "node:path/posix";
import type { DiskWrite } from "../nodejs/net/wiretap.ts";
import type { ProgramInstance } from "../nodejs/program-instance.ts";
import type { CallListener } from "./connection.ts";
import type { LiveCall } from "./live-call.ts";
import type { TappedCallLog } from "./tapped-socket.ts";

/** @returns whether a listener made the write fail */
export function tellOfDiskCall(
  listeners: ReadonlySet<CallListener>,
  instance: ProgramInstance,
  { verb, paths }: DiskWrite,
  recording: TappedCallLog,
): boolean {
  const names = paths.map((path) =>
    path.startsWith(`${instance.folder}/`) ? relative(instance.folder, path) : path,
  );
  const name = names.at(-1) as string;
  // File names are often generated and differ between runs, so use only the directory.
  const place = verb === "transaction" ? name : `${dirname(name)}/`;
  const at = recording.now();
  const call: LiveCall = {
    ...recording.origins.here(),
    from: instance.machine.id,
    to: instance.machine.id,
    connection: -1,
    isEncrypted: false,
    transaction: null,
    request: {
      protocol: "disk",
      kind: `${verb} in ${place.replaceAll(/[^/.]*\d[^/.]*/g, "*")}`,
      summary: `${verb} ${names.join(" ")}`,
      access: { reads: [], writes: paths },
    },
    answer: { status: "done", isError: false, summary: "done" },
    sentAt: at,
    receivedAt: at,
    answeredAt: at,
    end: { at, fate: "answered", problem: null },
  };
  function fail(): void {
    call.answer = { status: "failed", isError: true, summary: "an error of the disk" };
  }
  for (const listener of listeners) listener(call, false, { fail, lose: fail, holdUntil() {} });
  if (instance.isOver) call.answer = null;
  return call.answer?.isError === true;
}
