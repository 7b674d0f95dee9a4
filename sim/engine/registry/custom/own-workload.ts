import type { Draw } from "../../kernel/draw.ts";
import type { Data } from "../../contract/history.ts";
import type { Asked, Turn, Workload } from "../../contract/workload.ts";
import { describeError } from "../../text/describe-error.ts";
import { isData } from "./own-answer.ts";
import { type OwnOperation, type OwnSystem, SystemFileError } from "./own-system.ts";

/** Creates the clients of a user's system. They choose its operations by weight. */
export function createOwnWorkload(
  file: string,
  own: Pick<OwnSystem, "operations" | "isKeyed" | "audit">,
): Workload {
  const { operations, isKeyed = true, audit } = own;
  const choice = Object.entries(operations);
  const weights = choice.map(([, { weight = 1 }]) => weight);
  return {
    isKeyed,
    audit: audit ?? null,
    draw({ draw, id }: Turn): Asked {
      const [f, { input }] = choice[draw.weighted("call", weights)] as [string, OwnOperation];
      if (input === undefined) return { f };
      return { f, input: drawInput(file, f, input, draw.at("input"), id) };
    },
    evened() {
      const even = choice.map(([f, each]) => [f, { ...each, weight: each.weight === 0 ? 0 : 1 }] as const);
      return createOwnWorkload(file, { ...own, operations: Object.fromEntries(even) });
    },
  };
}

function drawInput(
  file: string,
  f: string,
  input: NonNullable<OwnOperation["input"]>,
  draw: Draw,
  operation: string,
): Data {
  let drawn: unknown;
  try {
    drawn = input(draw, operation);
  } catch (error) {
    const thrown = describeError(error);
    throw new SystemFileError(`${file}: the input of ${f} threw ${thrown.replaceAll(/\s+/g, " ")}`);
  }
  if (isData(drawn)) return drawn;
  throw new SystemFileError(`${file}: the input of ${f} must be JSON data, got ${typeof drawn}`);
}
