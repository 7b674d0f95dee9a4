import type { Operation } from "../../contract/history.ts";
import type { ProgramEnding, RunRecord } from "../../contract/invariant.ts";
import { counted, listed } from "../wording.ts";
import { groupBy } from "../../kernel/collections.ts";

/** A supervisor waits at most this long before it restarts a program. */
const RECENT_US = 2_000_000;
const WORDS_MAX = 400;

type Troubled = Pick<RunRecord, "endings" | "unreachable"> & {
  readonly machines: readonly { readonly machine: string; readonly isUp: boolean }[];
};

/**
 * Explains a failed operation by programs that had exited, or were waiting for something that does not exist.
 * A program that cannot start makes others fail, and only its own output shows why. The result is appended to
 * another sentence.
 */
export function programTroubles(run: Troubled, operation: Pick<Operation, "callUs" | "returnUs">): string {
  const ended = endedPrograms(run, operation);
  const texts = [
    ...(ended.length === 0 ? [] : [listed(ended)]),
    ...(run.unreachable ?? []).map(({ text }) => text),
  ];
  return texts.map((text) => `; ${text}`).join("");
}

function endedPrograms(
  { endings = [], machines }: Troubled,
  { callUs, returnUs }: Pick<Operation, "callUs" | "returnUs">,
): string[] {
  const byMachine = groupBy(endings, ({ machine, atUs }) => (atUs <= returnUs ? machine : null));
  const isDown = (name: string): boolean => machines.some(({ machine, isUp }) => machine === name && !isUp);
  return [...byMachine.values()].flatMap((own) => {
    const { machine, atUs, how, lastWords } = own.at(-1) as ProgramEnding;
    if (atUs < callUs - RECENT_US && !isDown(machine)) return [];
    const times = own.length === 1 ? "" : ` ${counted(own.length, "time")}, at last`;
    const words = lastWords === "" ? "" : `: ${JSON.stringify(lastWords.slice(0, WORDS_MAX))}`;
    return [`${machine} had ended by itself${times} ${how}${words}`];
  });
}
