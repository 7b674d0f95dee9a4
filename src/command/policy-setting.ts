/** Parses the `policy` setting: a name with optional parameters, as in `multi-paxos(reads=lease)`. */
import type { PolicyOptions } from "../base/policy-parameters.ts";
import { policyNamed, policyNames } from "../policies/index.ts";
import { oneOf } from "./setting-values.ts";
import { UsageError } from "./usage-error.ts";

/** Checks only the syntax of the parameters. The node validates their names and values when it starts. */
export function policyOf(text: string): { readonly policy: string; readonly policyOptions?: PolicyOptions } {
  const [, name = text, list] = /^([^()]*)\(([^()]*)\)\s*$/.exec(text) ?? [];
  const policy = policyNamed(name.trim().toLowerCase())?.name ?? oneOf(policyNames)(name);
  if (list === undefined) return { policy };
  const options = list.split(",").map((each) => {
    const [, option, value = ""] = /^\s*(\w+)\s*=\s*([\w-]+)\s*$/.exec(each) ?? [];
    if (option === undefined)
      throw new UsageError(`expected a policy such as multi-paxos(reads=lease), got ${JSON.stringify(text)}`);
    return [option, /^\d+$/.test(value) ? Number(value) : value] as const;
  });
  return { policy, policyOptions: Object.fromEntries(options) };
}

export function parsePolicy(text: string): string {
  const { policy, policyOptions } = policyOf(text);
  return policyOptions === undefined ? policy : text.trim();
}
