/** Compares a fuzzer's observations with the expected values. */
import { must } from "../../workload/api/api-call.ts";

/** Throws at the first field of `expected` whose JSON differs in `seen`. */
export function mustMatch(done: string, seen: object, expected: object): void {
  for (const [name, wanted] of Object.entries(expected)) {
    const [here, there] = [Reflect.get(seen, name), wanted].map((value) => JSON.stringify(value));
    if (here !== there) must(false, `${done}: "${name}" was ${here}, and not ${there}`);
  }
}
