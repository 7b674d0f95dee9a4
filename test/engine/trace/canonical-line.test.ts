import fc from "fast-check";
import { describe, expect } from "vitest";
import { canonicalLine, createLineWriter } from "../../../sim/engine/trace/canonical-line.ts";
import { testProperty } from "../../support/property.ts";
import { anyCharacter } from "../../support/any-character.ts";

const message = fc.oneof(fc.jsonValue(), fc.constant(undefined), fc.constant({ toJSON: () => 1 }));
const data = fc.oneof(
  fc.record({ to: fc.string(), message }),
  fc.record({ from: fc.string(), message }),
  fc.record({ from: fc.string(), reason: fc.string(), message }),
  fc.record({ message, to: fc.string() }),
  fc.jsonValue(),
  fc.constant(undefined),
  fc.constant({ to: "n1", message: { big: 1n } }),
);
const event = fc.record({
  index: fc.nat(),
  timeUs: fc.nat(),
  machine: fc.oneof(fc.string({ unit: anyCharacter }), fc.constant(null)),
  kind: fc.string({ unit: anyCharacter }),
  cause: fc.integer({ min: -1 }),
  activity: fc.string({ unit: anyCharacter }),
  data,
});

describe("createLineWriter", () => {
  testProperty([fc.array(event, { maxLength: 10 })])(
    "matches canonicalLine, including for events that it has already written",
    (events) => {
      const lineOf = createLineWriter();
      const lines = events.map(canonicalLine);
      expect(events.map(lineOf)).toEqual(lines);
      expect(events.map(lineOf)).toEqual(lines);
    },
  );
});
