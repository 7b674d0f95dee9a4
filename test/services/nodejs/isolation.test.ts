import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { printedBy, writeProject } from "../../support/project.ts";

const program = (text: string) => loadProgram(join(writeProject({ "main.cjs": text }), "main.cjs"));

/** A change, and an expression that is 77 after it. */
type Probe = readonly [change: string, look: string];

const assigned = (place: string): Probe => [`${place} = 77`, place];

const AT_ANY_TIME: readonly Probe[] = [
  ...[
    "BigInt.prototype.toJSON",
    "Error.stackTraceLimit",
    "Buffer.poolSize",
    "Reflect.getMetadata",
    "Math.more",
    "Intl.NumberFormat.prototype.tag",
    "Float64Array.prototype.sum",
    "require('events').defaultMaxListeners",
    "require('util').inspect.defaultOptions.depth",
    "require('http').ServerResponse.prototype.end",
  ].map(assigned),
  [
    "require('stream').setDefaultHighWaterMark(false, 77)",
    "new (require('stream').Readable)().readableHighWaterMark",
  ],
  ["Object.defineProperty(String.prototype, 'red', { get: () => 77 })", "''.red"],
  ["globalThis.Blob = 77", "Blob"],
  ["global.own = 77", "typeof own === 'number' && own"],
];

const WHILE_LOADING: readonly Probe[] = [
  assigned("require('http').STATUS_CODES[299]"),
  ["Object.assign(Set.prototype, { more: 77 })", "new Set().more"],
  ["undeclared = 77", "typeof undeclared === 'number' && undeclared"],
  ["delete String.prototype.blink", "''.blink ?? 77"],
];

test.each([
  ...AT_ANY_TIME,
  ...WHILE_LOADING,
  ...AT_ANY_TIME.map(([change, look]): Probe => [`setTimeout(() => { ${change} }, 50)`, look]),
])("%s holds for that program alone", async (change, look) => {
  const looks = (name: string, atMs: number): string =>
    `setTimeout(() => console.log("${name}", (${look}) === 77), ${atMs})`;
  const plain = await program(looks("plain", 100));
  const patched = await program(`${change}; ${looks("patched", 200)}`);
  expect(await printedBy({ patched, plain })).toBe("plain false\npatched true\n");
  expect(await printedBy({ plain })).toBe("plain false\n");
});

test("a late change through an alias is reported, and undone after the run", async () => {
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const patched = await program("const alias = Map.prototype; setTimeout(() => (alias.late = 1), 50)");
  await printedBy({ patched, plain: await program("setTimeout(() => {}, 100)") });
  const warnings = write.mock.calls.flat();
  write.mockRestore();
  expect(warnings).toEqual([expect.stringContaining("a program changed Map.prototype.late after its start")]);
  expect("late" in Map.prototype).toBe(false);
});

test("a run finds nothing of the last one in Node's pools", async () => {
  // Node 26 aligns its pool to 64 bytes of real memory, so the low bits of an offset are random.
  const n1 = await program(`const { parsers } = require("_http_common");
    console.log(Buffer.from("left".repeat(100)).byteOffset >> 6, parsers.list.length, Buffer.allocUnsafe(5000).some(Boolean));
    parsers.free(parsers.alloc());`);
  const first = await printedBy({ n1 });
  expect(first).toMatch(/ 0 false\n$/);
  expect(await printedBy({ n1 })).toBe(first);
});
