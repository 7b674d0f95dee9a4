import crypto from "node:crypto";
import { afterEach, expect, test, vi } from "vitest";
import { createKeys } from "../../../sim/services/nodejs/random/keys.ts";
import { createDerivations, deriveBits } from "../../../sim/services/nodejs/work/key-derivation.ts";
import { Memo, memoKey } from "../../../sim/services/nodejs/work/memo.ts";

afterEach(() => void vi.restoreAllMocks());

const own = createDerivations() as unknown as typeof crypto;

test("scryptSync results are cached, and mutating one does not corrupt the cache", () => {
  const wanted = crypto.scryptSync("secret", "salt", 16, { N: 16, r: 2 });
  const computed = vi.spyOn(crypto, "scryptSync");
  own.scryptSync("secret", "salt", 16, { N: 16, r: 2 }).fill(0);
  own.scryptSync("secret", "salt", 16, { r: 2, N: 16 }).fill(0);
  const again = own.scryptSync("secret", "salt", 16, { N: 16, r: 2 });
  expect([again, again.buffer.byteLength]).toEqual([wanted, wanted.buffer.byteLength]);
  expect(computed).toHaveBeenCalledOnce();
  expect(own.scryptSync("secret", "salt", 16, { N: 32, r: 2 })).not.toEqual(wanted);
  expect(() => own.scryptSync("secret", "salt", 16, { N: 3 })).toThrow(/Invalid scrypt param/);
});

test("distinct inputs get distinct memoization keys, and anything but plain data gets none", () => {
  const inputs = [
    ["ab", "c"],
    ["a", "bc"],
    [1],
    ["1"],
    [1n],
    [Buffer.from("1")],
    [["1"]],
    [{ a: 1 }],
    [{ b: 1 }],
    ["\ud800"],
    ["\ud801"],
  ];
  expect(new Set([null, ...inputs.map(memoKey)]).size).toBe(inputs.length + 1);
  const withGetter = Object.defineProperty({}, "N", { get: () => 16 });
  expect([[withGetter], [new Map()], [() => 1]].map(memoKey)).toEqual([null, null, null]);
});

test("Memo evicts the least recently used entry, and skips an oversized value", () => {
  const memo = new Memo(2500);
  const value = "x".repeat(1000);
  memo.set("a", value);
  memo.set("b", value);
  memo.get("a");
  memo.set("c", value);
  memo.set("too large", value.repeat(3));
  expect(["a", "b", "c", "too large"].filter((key) => memo.get(key) === value)).toEqual(["a", "c"]);
});

test("subtle.deriveBits runs the full PBKDF2 iterations only once per password", async () => {
  const algorithm = { name: "PBKDF2", hash: "SHA-256", salt: Buffer.from("salt"), iterations: 100 };
  const asked = vi.spyOn(crypto.subtle, "deriveBits");
  for (const password of ["one", "one", "two"]) {
    const key = await crypto.subtle.importKey("raw", Buffer.from(password), "PBKDF2", false, ["deriveBits"]);
    const bits = (await deriveBits(algorithm, key, 256)) as ArrayBuffer;
    expect(Buffer.from(bits)).toEqual(crypto.pbkdf2Sync(password, "salt", 100, 32, "sha256"));
  }
  expect(asked.mock.calls.map(([each]) => each)).toMatchObject(
    [100, 1, 100].map((iterations) => ({ iterations })),
  );
});

test("regenerating an RSA key consumes the same random bytes, but skips the primality tests", () => {
  function generate() {
    let drawCount = 0;
    const draw = (outputLength: number) =>
      crypto.createHash("shake256", { outputLength }).update(`${drawCount++}`).digest();
    const { privateKey } = createKeys(draw).generateKeyPairSync("rsa", {
      modulusLength: 512,
      privateKeyEncoding: { type: "pkcs8", format: "pem" },
    });
    return { privateKey, drawCount };
  }
  const first = generate();
  const tested = vi.spyOn(crypto, "checkPrimeSync");
  expect(generate()).toEqual(first);
  expect(tested).not.toHaveBeenCalled();
});
