import { checkBytes, type CheckBytesOptions } from "../../../sim/engine/check/check-bytes.ts";

/** "0 invoke write 1 @5" as an event of EDN; `@` is its time in nanoseconds. */
export function edn(...lines: readonly string[]): string {
  return lines
    .map((line) => {
      const [, process, type, f, value, ns] =
        /^(\S+) (\w+) (\w+)(?: (?!@)(.*?))?(?: @(\d+))?$/.exec(line) ?? [];
      const time = ns === undefined ? "" : `, :time ${ns}`;
      return `{:process ${process}, :type :${type}, :f :${f}, :value ${value ?? "nil"}${time}}\n`;
    })
    .join("");
}

/** What is said where nobody read anything. */
export const NOTHING_READ = "nothing was read, so the check could not detect a wrong value.";

/** Calls that are answered at once: "enqueue 1", or "read nil -> 1" with what it returned. */
export function sequence(...calls: readonly string[]): string {
  return edn(
    ...calls.flatMap((text) => {
      const [call = "", answer] = text.split(" -> ");
      const [f = "", ...value] = call.split(" ");
      return [`0 invoke ${call}`, `0 ok ${f} ${answer ?? (value.join(" ") || "nil")}`];
    }),
  );
}

/** The verdict and how it was read, or the problem with its line. */
export async function check(text: string, options: CheckBytesOptions = {}) {
  const checked = await checkBytes([new TextEncoder().encode(text)], "h", options);
  if (!checked.ok) {
    return checked.problems.map(({ position, message }) => `${position?.line}: ${message}`).join("\n");
  }
  const { report, reading, notes, model } = checked.value;
  return { verdict: report.verdict, keyCount: report.keyCount, model, ...reading, notes };
}
