import { expect, test } from "vitest";
import { ALL_FORMATS } from "../../../sim/cache/adapter/cache-frames.ts";
import { createCodec } from "../../../src/wire/codec.ts";

test.each(ALL_FORMATS)(
  "a policy message without the optional batch field round-trips in wire version $version",
  ({ version }) => {
    const codec = createCodec({ frameBytesMax: 1000, formats: ALL_FORMATS });
    const message = {
      type: "policy",
      incarnation: 1,
      request: 1,
      kind: "k",
      key: "",
      record: null,
      body: null,
    } as const;
    expect(codec.decode(codec.encode(message, 1, version))).toEqual(message);
  },
);
