import fc from "fast-check";
import { expect } from "vitest";
import { createCache } from "../../../src/index.ts";
import { testProperty } from "../../support/property.ts";

fc.configureGlobal({ seed: 20_251_223 });

// The key may be too long with the name of its namespace.
const KEY_BYTES_MAX = 40;

const text = fc.string({ unit: "grapheme", minLength: 1, maxLength: 20 });

testProperty([text, text])(
  "a namespace accepts the same key lengths after a clear as before",
  async (name, key) => {
    const cache = createCache({ limits: { keyBytesMax: KEY_BYTES_MAX } });
    const part = cache.namespace(name);
    const store = (value: string): Promise<string> =>
      part.set(key, value).then(
        () => "stored",
        (error: Error) => error.message,
      );
    const before = await store("before");
    await part.clear();
    expect(await store("after")).toBe(before);
    if (before === "stored") expect(await part.get(key)).toBe("after");
    await cache.stop();
  },
);
