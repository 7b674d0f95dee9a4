/**
 * A release to come, which speaks a later version of messages too. In a cluster of both releases, two nodes use the latest version
 * that both know.
 */
import { WIRE_FORMATS, WIRE_VERSION, type WireFormat } from "../../../src/wire/codec.ts";
import { WireError } from "../../../src/wire/wire-error.ts";
import type { Plan } from "../../engine/contract/plan.ts";

const [USUAL] = WIRE_FORMATS as readonly [WireFormat];
const VERSION = WIRE_VERSION + 1;
/** It ends with a field that it may lack. */
const UNCHANGED = "pull-reply";

/** Nearly all messages have another field at their end. */
const LATER: WireFormat = {
  version: VERSION,
  write(writer, message) {
    USUAL.write(writer, message);
    if (message.type !== UNCHANGED) writer.byte(VERSION);
  },
  read(reader) {
    const message = USUAL.read(reader);
    if (message.type === UNCHANGED || reader.byte() === VERSION) return message;
    throw new WireError("malformed", `a message of version ${VERSION} without its last field`);
  },
};

/** All that any node of a simulation speaks. */
export const ALL_FORMATS: readonly WireFormat[] = [...WIRE_FORMATS, LATER];

/** Undefined for a machine with this release. It keeps its release in all of its incarnations. */
export function wireFormatsOf(
  { cluster, thresholds }: Pick<Plan, "cluster" | "thresholds">,
  machine: string,
): readonly WireFormat[] | undefined {
  const { laterMessages } = thresholds ?? {};
  if (laterMessages === undefined) return undefined;
  return cluster.machines.indexOf(machine) % (laterMessages + 1) === 0 ? ALL_FORMATS : undefined;
}
