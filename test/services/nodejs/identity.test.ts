import { expect, test } from "vitest";
import { identity } from "../../../sim/services/nodejs/process/identity.ts";

test("a program runs as uid 1000, and switching to another user fails with EPERM", () => {
  expect([identity.getuid(), identity.getgid(), identity.getgroups()]).toEqual([1000, 1000, [1000]]);
  expect(() => identity.setuid("node")).not.toThrow();
  expect(() => identity.setgid(1000)).not.toThrow();
  // As on Linux.
  for (const name of ["setuid", "seteuid", "setgid", "setegid"] as const) {
    expect(() => identity[name]("nobody")).toThrow(
      expect.objectContaining({
        code: "EPERM",
        errno: 1,
        syscall: name,
        message: "EPERM, Operation not permitted",
      }),
    );
  }
});
