import { setTimeout as sleep } from "node:timers/promises";

export default function square(n) {
  if (n < 0) throw new RangeError("negative");
  return sleep(5, n * n);
}
