import fc from "fast-check";
import { expect } from "vitest";
import { StoredFile } from "../../../sim/engine/world/disks/stored-file.ts";
import { testProperty } from "../../support/property.ts";

fc.configureGlobal({ seed: 20_251_220 });

const change = fc.oneof(
  fc.record({ at: fc.integer({ min: 0, max: 40 }), text: fc.string({ minLength: 1, maxLength: 10 }) }),
  fc.record({ length: fc.integer({ min: 0, max: 40 }) }),
);

type Change = typeof change extends fc.Arbitrary<infer T> ? T : never;

/** A plain array of bytes does the same, without a thought of crashes. */
function apply(bytes: Buffer, each: Change): Buffer {
  const resized = (length: number): Buffer =>
    Buffer.concat([bytes.subarray(0, length), Buffer.alloc(Math.max(0, length - bytes.length))]);
  if ("length" in each) return resized(each.length);
  const text = Buffer.from(each.text);
  const whole = resized(Math.max(bytes.length, each.at + text.length));
  text.copy(whole, each.at);
  return whole;
}

function write(file: StoredFile, each: Change): void {
  if ("length" in each) file.truncate(each.length, 0);
  else file.write(each.at, Buffer.from(each.text), 0);
}

const create = (): StoredFile =>
  new StoredFile({ number: 1, mode: 0o644, createdMs: 0, modifiedMs: 0, accessedMs: 0 });
const contentOf = (file: StoredFile): Buffer => Buffer.from(file.read(0, file.length));

testProperty([
  fc.array(change),
  fc.array(change),
  fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }),
])(
  "a simulated file returns what was written, and a crash loses only unsynced changes",
  (before, after, luck) => {
    const file = create();
    let expected: Buffer = Buffer.alloc(0);
    for (const each of before) {
      write(file, each);
      expected = apply(expected, each);
    }
    expect(contentOf(file)).toEqual(expected);
    file.makeSafe();
    const safe = expected;
    let shortest = safe.length;
    for (const each of after) {
      write(file, each);
      expected = apply(expected, each);
      shortest = Math.min(shortest, expected.length);
    }
    expect(contentOf(file)).toEqual(expected);
    file.crash(luck, 0);
    const left = contentOf(file);
    const isBeginning = expected.subarray(0, left.length).equals(left);
    expect(left.equals(safe) || isBeginning).toBe(true);
    // What was safe, and never cut off, is there in its old or its new form.
    expect(left.length).toBeGreaterThanOrEqual(shortest);
    // Bytes that were only added to cannot take the old ones with them.
    const isAddedTo = after.every((each) => "at" in each && each.at >= safe.length);
    if (isAddedTo) expect(left.subarray(0, safe.length)).toEqual(safe);
  },
);
