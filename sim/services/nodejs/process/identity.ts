/**
 * Programs run as the user `node`, as in the Node.js Docker images. They are not `root`, so they cannot
 * switch users.
 */
import { join } from "node:path/posix";
import { codedError } from "../coded-error.ts";

const USERS: Readonly<Record<string, number>> = {
  root: 0,
  daemon: 1,
  "www-data": 33,
  node: 1000,
  nobody: 65_534,
};
/** Each user has a group with the same name and ID. */
const GROUPS: Readonly<Record<string, number>> = { ...USERS, nogroup: 65_534 };
const ID_MAX = 4_294_967_295;
const OWN = 1000;

function notPermitted(syscall: string): Error {
  const error = new Error("EPERM, Operation not permitted");
  return Object.assign(error, { errno: 1, code: "EPERM", syscall });
}

/**
 * Imitates Node's type error. We cannot call the real `setuid` for it, which reads the host's users and fails
 * in threads.
 */
function wrongType(name: string, value: unknown, expected: string): Error {
  let received = "";
  try {
    if (typeof value === "string") Buffer.alloc(value as never);
    else join(value as string);
  } catch (error) {
    received = /Received.*/.exec((error as Error).message)?.[0] ?? "";
  }
  const message = `The "${name}" argument must be ${expected}. ${received}`;
  return codedError("ERR_INVALID_ARG_TYPE", message, TypeError);
}

function idOf(name: string, value: unknown, kind: "User" | "Group"): number {
  if (typeof value === "string") {
    const id = (kind === "User" ? USERS : GROUPS)[value];
    if (id !== undefined) return id;
    throw codedError("ERR_UNKNOWN_CREDENTIAL", `${kind} identifier does not exist: ${value}`);
  }
  if (typeof value !== "number") throw wrongType(name, value, "one of type number or string");
  if (Number.isInteger(value) && value >= 0 && value <= ID_MAX) return value;
  const expected = Number.isInteger(value) ? `>= 0 && <= ${ID_MAX}` : "an integer";
  const message = `The value of "${name}" is out of range. It must be ${expected}. Received ${value}`;
  throw codedError("ERR_OUT_OF_RANGE", message, RangeError);
}

const own = (): number => OWN;

const become =
  (syscall: string, kind: "User" | "Group") =>
  (id: unknown): void => {
    if (idOf("id", id, kind) !== OWN) throw notPermitted(syscall);
  };

export const identity = {
  getuid: own,
  geteuid: own,
  getgid: own,
  getegid: own,
  getgroups: () => [OWN],
  setuid: become("setuid", "User"),
  seteuid: become("seteuid", "User"),
  setgid: become("setgid", "Group"),
  setegid: become("setegid", "Group"),
  setgroups(groups: unknown): void {
    if (!Array.isArray(groups)) throw wrongType("groups", groups, "an instance of Array");
    for (const [index, group] of groups.entries()) idOf(`groups[${index}]`, group, "Group");
    throw notPermitted("setgroups");
  },
  initgroups(user: unknown, extraGroup: unknown): void {
    idOf("user", user, "User");
    idOf("extraGroup", extraGroup, "Group");
    throw notPermitted("initgroups");
  },
};
