/**
 * Records the environment that a process starts with. Reads are not observed: that would need a proxy in
 * place of `process.env`, which `structuredClone`, `postMessage` and `v8.serialize` reject.
 */
import { isMainThread } from "node:worker_threads";
import { markOf } from "../keep-file.ts";
import { withoutTls } from "../stores/without-tls.ts";
import type { EventLog } from "./event-log.ts";

/**
 * @param shell hashes of the variables in the user's shell
 * @returns a function that records TLS URLs set since the start, such as from a `.env` file, so that the
 * simulator can override them
 */
export function watchVariables(log: EventLog, shell: readonly string[]): () => void {
  const { env } = process;
  const known = new Map(Object.entries(env));
  for (const [name, value = ""] of isMainThread ? known : [])
    log.note({ type: "variable", name, ...(!shell.includes(markOf(name, value)) && { value }) });
  return () => {
    for (const [name, value = ""] of Object.entries(env)) {
      if (known.get(name) === value || withoutTls(value) === value) continue;
      known.set(name, value);
      log.note({ type: "variable", name, value });
    }
  };
}
