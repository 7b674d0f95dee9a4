import { expect, test } from "vitest";
import { isWriteKind, says } from "../../../sim/services/workloads/request-names.ts";

test.each([
  ["POST /api/sign-in/email", "sign-in"],
  ["POST /userlogin", "sign-in"],
  ["POST /graphql logInUser", "sign-in"],
  ["DELETE /users/sign_out", "sign-out"],
  ["auth.signUp", "sign-up"],
  ["POST /registrations", "sign-up"],
  ["POST /catalog/index", undefined],
  ["POST /blog/outline", undefined],
  ["POST /design/upload", undefined],
  ["assignInvoice", undefined],
])("the request name %s is classified as %s", (name, what) => {
  expect((["sign-in", "sign-out", "sign-up"] as const).find((each) => says(each, name))).toBe(what);
});

test.each([
  ["POST /sessions", true],
  ["DELETE /token", true],
  ["GET /api/createPad", true],
  ["POST /auth/refresh-token", false],
  ["POST /notes/search", false],
  ["HEAD /notes", false],
])("the route %s is classified as a write: %s", (kind, isWrite) => {
  expect(isWriteKind(kind)).toBe(isWrite);
});
