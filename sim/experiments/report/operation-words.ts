import type { Operation } from "../../engine/contract/history.ts";
import { requestText, resultText, valueText } from "../../campaign/report/run/certificate.ts";
import { exactSpan } from "../../campaign/report/text/units.ts";
import { visible, visibleAtMost } from "../../campaign/report/text/visible.ts";

const KEY_LENGTH_MAX = 40;

/** Describes an operation without abbreviations: "c3 writes c3:12 to k1 through n3", and "acknowledged". */
export function operationWords(operation: Operation): readonly [deed: string, answer: string] {
  const { client, machine } = operation;
  // After all faults, every key is read through every machine.
  const who = client === `audit-${machine}` ? "the final check" : visible(client);
  return [`${who} ${deedOf(operation)} through ${visible(machine)}`, answerOf(operation)];
}

function deedOf(operation: Operation): string {
  const { kind, value, ttlMs, expected } = operation;
  const key = visibleAtMost(operation.key, KEY_LENGTH_MAX);
  const written = value === null ? "nothing" : valueText(value);
  const ttl = ttlMs === null ? "" : `, TTL ${exactSpan(ttlMs)},`;
  switch (kind) {
    case "get":
      return `reads ${key}`;
    case "set":
      return `writes ${written} to ${key}${ttl}`;
    case "delete":
      return `deletes ${key}`;
    case "compareAndSet":
      return `puts ${written} into ${key} in place of ${typeof expected === "string" ? valueText(expected) : "nothing"}${ttl}`;
    case "touch":
      return `renews the TTL of ${key}`;
    case "getOrLoad":
      return `reads ${key}, or loads ${written}`;
    case "call":
      return `asks for ${requestText(operation)}`;
  }
}

function answerOf(operation: Operation): string {
  const { kind, result, value, found, effect } = operation;
  if (result === "indeterminate") return "no answer";
  if (result === "fail") return "refused";
  if (kind === "call") return resultText(operation);
  if (kind !== "get" && effect !== "found") return "acknowledged";
  const read = kind === "get" ? value : found;
  return typeof read === "string" ? `finds ${valueText(read)}` : "finds nothing";
}
