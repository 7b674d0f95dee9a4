import { setTimeout as sleep } from "node:timers/promises";

/** Repeats `connect` until the database is there. */
export async function untilUp(connect) {
  for (;;) {
    try {
      return await connect();
    } catch (error) {
      console.error("waiting for the database:", error.message);
      await sleep(500);
    }
  }
}
