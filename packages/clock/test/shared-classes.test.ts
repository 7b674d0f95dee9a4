import { expect, test } from "vitest";
import { shareClasses } from "../src/shared-classes.ts";

function loadCopy(scope = "test") {
  class Base extends Error {}
  class Derived extends Base {}
  shareClasses(scope, { Base, Derived });
  return { Base, Derived };
}

test("instanceof follows the class hierarchy across two copies", () => {
  const [one, other] = [loadCopy(), loadCopy()];
  const values: unknown[] = [new one.Derived(), new one.Base(), new Error("plain"), null, "text"];
  expect(values.map((value) => value instanceof other.Base)).toEqual([true, true, false, false, false]);
  expect(values.map((value) => value instanceof other.Derived)).toEqual([true, false, false, false, false]);
});

test("a user's subclass matches only its own instances", () => {
  const { Base } = loadCopy();
  class Own extends Base {}
  expect([new Own(), new Base()].map((error) => error instanceof Own)).toEqual([true, false]);
});

test("classes of the same name in different scopes stay apart", () => {
  expect(new (loadCopy("other").Base)() instanceof loadCopy().Base).toBe(false);
});

test("a shared class gets back the name that a minifier has changed", () => {
  class a extends Error {}
  shareClasses("minified", { FullName: a });
  expect(a.name).toBe("FullName");
});
