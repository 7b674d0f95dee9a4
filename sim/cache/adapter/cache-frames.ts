/** Decodes the cache's wire messages for traces, and defines a simulated future wire format. */
import {
  type CacheRecord,
  createCodec,
  formatVersion,
  type Message,
  operationId,
  WireError,
  withoutStamp,
} from "../../../src/index.ts";
import { WIRE_FORMATS, WIRE_VERSION, type WireFormat } from "../../../src/wire/codec.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MessageWork } from "../../engine/world/machines/cpu-costs.ts";
import { workOf } from "./message-work.ts";
import { tryOr } from "../../engine/kernel/try-or.ts";

const [USUAL] = WIRE_FORMATS as readonly [WireFormat];
const VERSION = WIRE_VERSION + 1;
/**
 * The one message type that the simulated future wire format leaves unchanged, because it already ends with
 * an optional field.
 */
const UNCHANGED = "pull-reply";

/** A simulated future wire format, which appends one byte to almost every message. */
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

export const ALL_FORMATS: readonly WireFormat[] = [...WIRE_FORMATS, LATER];

/**
 * Returns the wire formats of a machine that simulates a future release, or undefined for the current
 * release. Two nodes use the latest version that both support. A machine keeps its release across restarts.
 */
export function wireFormatsOf(
  { cluster, thresholds }: Pick<Plan, "cluster" | "thresholds">,
  machine: string,
): readonly WireFormat[] | undefined {
  const { laterMessages } = thresholds ?? {};
  if (laterMessages === undefined) return undefined;
  return cluster.machines.indexOf(machine) % (laterMessages + 1) === 0 ? ALL_FORMATS : undefined;
}

export const FRAME_BYTES_MAX = 16_777_216;

/** One codec shared by all traced frames, because creating a codec takes longer than decoding a frame. */
export const tracedFrames = createCodec({ frameBytesMax: FRAME_BYTES_MAX, formats: ALL_FORMATS });

export function workOfFrame(frame: Uint8Array): MessageWork {
  // If the network has corrupted the frame, it cannot be decoded, so report no message kind and no records.
  return tryOr(() => workOf(tracedFrames.decode(withoutStamp(frame))), { kind: "", records: 0 });
}

export function describeFrame(frame: Uint8Array): unknown {
  try {
    return describeMessage(tracedFrames.decode(withoutStamp(frame)));
  } catch (error) {
    const problem = error instanceof WireError ? error.message : String(error);
    return { garbage: Buffer.from(frame.subarray(0, 16)).toString("hex"), problem };
  }
}

/** Formats versions and operations as one word each, flattens records, and leaves out empty fields. */
function describeMessage(message: Message): object {
  const fields: Readonly<Record<string, unknown>> = { ...message };
  const described: Record<string, unknown> = { type: message.type };
  for (const name of Object.keys(message)) {
    if (name === "type") continue;
    const value = fields[name];
    if (name === "known" && Array.isArray(value) && value.length === 0) continue;
    if (name === "record" && value !== null) described["record"] = describeRecord(value as CacheRecord);
    else if (name === "newer") described["newer"] = formatVersion(value as CacheRecord["version"]);
    else if (name === "records") described["records"] = (value as CacheRecord[]).map(describeRecord);
    else if (name === "version" && value !== null) {
      described["version"] = formatVersion(value as CacheRecord["version"]);
    } else if (name === "held") {
      described["held"] = (value as Pick<CacheRecord, "key" | "version">[]).map(
        ({ key, version }) => `${key} ${formatVersion(version)}`,
      );
    } else described[name] = value;
  }
  return described;
}

function describeRecord({ key, version, value, expireAtMs, operation }: CacheRecord): object {
  const { node, incarnation } = version.revision?.touch ?? version.revision ?? version;
  return {
    key,
    version: formatVersion(version),
    value,
    expireAtMs,
    operation: operationId(node, incarnation, operation),
  };
}
