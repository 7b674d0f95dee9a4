import { expect, test } from "vitest";
import { checkBytes, type CheckBytesOptions } from "../../../sim/engine/check/check-bytes.ts";
import { modelByName } from "../../../sim/engine/check/models/index.ts";

/** Other ways to read a history that is wrong as it was read. */
async function remedies(lines: readonly string[], options: CheckBytesOptions = {}) {
  const text = lines.map((line, index) => `{:process ${index >> 1}, ${line}}\n`).join("");
  const checked = await checkBytes([new TextEncoder().encode(text)], "h", options);
  if (!checked.ok) throw new Error(checked.problems.map(({ message }) => message).join());
  const { verdict, findings } = checked.value.report;
  return { verdict, remedies: findings.flatMap((finding) => finding.remedies ?? []) };
}

const call = (f: string, input: string, output = input, type = "ok"): string[] => [
  `:type :invoke, :f :${f}, :value ${input}`,
  `:type :${type}, :f :${f}, :value ${output}`,
];

test("suggests an initial value that would make a register's history linearizable", async () => {
  const lines = [...call("cas", "[0 1]"), ...call("read", "nil", "1")];
  expect(await remedies(lines)).toEqual({ verdict: "violation", remedies: [{ initial: 0 }] });
  expect(await remedies(lines, { initial: 0 })).toEqual({ verdict: "linearizable", remedies: [] });
});

test("suggests no initial value for an unwritten value that is read after a write", async () => {
  const lines = [...call("write", "3"), ...call("read", "nil", "4")];
  expect(await remedies(lines)).toEqual({ verdict: "violation", remedies: [] });
});

test("suggests an initial value for a counter and for a set", async () => {
  const counter = [...call("read", "nil", "7"), ...call("add", "1"), ...call("read", "nil", "8")];
  expect(await remedies(counter)).toEqual({ verdict: "violation", remedies: [{ initial: 7 }] });
  const set = [...call("read", "nil", "[7]"), ...call("add", "1"), ...call("read", "nil", "[1 7]")];
  expect(await remedies(set)).toEqual({ verdict: "violation", remedies: [{ initial: [7] }] });
});

test("suggests the unordered-queue model if only the dequeue order is wrong", async () => {
  const lines = [...call("enqueue", "1"), ...call("enqueue", "2"), ...call("dequeue", "nil", "2")];
  expect(await remedies(lines)).toEqual({ verdict: "violation", remedies: [{ model: "unordered-queue" }] });
  const model = modelByName("unordered-queue");
  expect(await remedies(lines, { model })).toEqual({ verdict: "linearizable", remedies: [] });
  const invented = [...call("enqueue", "1"), ...call("dequeue", "nil", "2")];
  expect(await remedies(invented)).toEqual({ verdict: "violation", remedies: [] });
});

test("suggests ignoring nil reads or failed cas operations if that removes the violation", async () => {
  const nil = { dialect: { nilRead: "absent" } } as const;
  const missed = [...call("write", "3"), ...call("read", "nil")];
  expect(await remedies(missed, nil)).toEqual({ verdict: "violation", remedies: [{ nilRead: "unknown" }] });
  const mismatch = { dialect: { failedCas: "mismatch" } } as const;
  const failed = [
    ...call("write", "3"),
    ...call("cas", "[3 4]", "[3 4]", "fail"),
    ...call("read", "nil", "3"),
  ];
  expect(await remedies(failed, mismatch)).toEqual({
    verdict: "violation",
    remedies: [{ failedCas: "ignored" }],
  });
});
