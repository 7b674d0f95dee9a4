/** Extracts the login from a recorded Redis connection. */
import type { Reading } from "../../../engine/wire/input.ts";
import { readResp } from "../../../engine/wire/resp.ts";
import type { LoginWatch } from "../live/login-watch.ts";

export function* watchRedis({ client, found }: LoginWatch): Reading {
  for (;;) {
    const words = (yield* readResp(client)) as string[];
    const [name, , option] = words.map((word) => word.toUpperCase());
    let login = name === "AUTH" ? words.slice(1) : [];
    if (name === "HELLO" && option === "AUTH") login = words.slice(3, 5);
    if (login.length === 0 && (name === "HELLO" || name === "CLIENT")) continue;
    const [password, user = "default"] = login.toReversed();
    return found({
      protocol: "redis",
      ...(user !== "default" && { user }),
      ...(password !== undefined && { password }),
    });
  }
}
