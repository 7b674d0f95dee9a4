import type { Cache } from "../node/cache.ts";
import { UnavailableError } from "../base/errors.ts";
import type { Json } from "../base/messages.ts";
import { bytesOf, type Text, textOf } from "./text.ts";

export type Nodes = Pick<Cache, "ask" | "getStateSnapshot" | "members" | "onAsk" | "self">;

/** The short deadline for requests to a node that is already considered unhealthy. */
const UNHEALTHY_MS = 20;

/** Resolves with the responses of all other nodes, omitting nodes that are unreachable or run no server. */
export async function askOthers(
  { ask, getStateSnapshot, members, self }: Nodes,
  topic: string,
  body: Json,
): Promise<readonly Json[]> {
  const others = members().members.filter(({ id }) => id !== self);
  const { nodes } = getStateSnapshot();
  const answers = others.map(async ({ id }) => {
    const deadlineMs = nodes.get(id)?.status === "unhealthy" ? UNHEALTHY_MS : undefined;
    try {
      return [await ask(id, topic, body, { deadlineMs })];
    } catch (error) {
      if (error instanceof UnavailableError) return [];
      throw error;
    }
  });
  return (await Promise.all(answers)).flat();
}

export function encodeText(text: Text): string {
  return typeof text === "string" ? `=${text}` : `#${bytesOf(text).toString("base64")}`;
}

export function decodeText(encoded: string): Text {
  return encoded.startsWith("=") ? encoded.slice(1) : textOf(Buffer.from(encoded.slice(1), "base64"));
}
