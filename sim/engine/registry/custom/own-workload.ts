import type { Draw } from "../../kernel/draw.ts";
import type { Data } from "../../contract/history.ts";
import type { OperationChoice, Turn, Workload } from "../../contract/workload.ts";
import { describeError } from "../../text/describe-error.ts";
import { unknownName } from "../../text/suggest.ts";
import { isData } from "./own-answer.ts";
import { type OwnOperation, type OwnSystem, SystemFileError } from "./own-system.ts";

export function createOwnWorkload(
  file: string,
  own: Pick<OwnSystem, "operations" | "isKeyed" | "audit" | "progress">,
): Workload {
  const { operations, isKeyed = true, audit, progress } = own;
  const choice = Object.entries(operations);
  const weights = choice.map(([, { weight = 1 }]) => weight);
  const writeWeights = choice.map(([f, { weight = 1 }]) => (f === audit ? Number.EPSILON : weight));
  function asked(f: string, draw: Draw, id: string): OperationChoice {
    const { input } = operations[f] as OwnOperation;
    return input === undefined ? { f } : { f, input: drawInput(file, f, input, draw.at("input"), id) };
  }
  return {
    isKeyed,
    audit: audit ?? null,
    draw: ({ draw, id, isWrite }: Turn) =>
      asked(choice[draw.weighted("call", isWrite ? writeWeights : weights)]?.[0] as string, draw, id),
    ...(progress !== undefined && {
      progress: (_plan, id, draw) => progress.operations.map((f) => asked(f, draw, id)),
    }),
    problems: (planned) =>
      planned.flatMap(({ f }, index) =>
        Object.hasOwn(operations, f) || f === audit
          ? []
          : {
              index,
              path: ["f"],
              at: "value",
              message: unknownName("operations", f, Object.keys(operations)),
            },
      ),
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
