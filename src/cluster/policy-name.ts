/** How nodes announce their policy: `quorum(read=1,write=3)`, with the parameters that were given, as numbers. */
import type { PolicyOptions, PolicyParameter, PolicyParameters } from "../base/policy-parameters.ts";

export function nameOfPolicy(
  name: string,
  options: PolicyOptions | undefined,
  known: readonly PolicyParameter[] = [],
): string {
  const given = Object.entries(options ?? {})
    .map(([option, value]) => {
      const names = known.find((parameter) => parameter.name === option)?.names;
      return [option, typeof value === "string" ? names?.indexOf(value) : value] as const;
    })
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return given.length === 0 ? name : `${name}(${given.map((option) => option.join("=")).join()})`;
}

/** A parameter that is given its usual value is as good as left out. */
export function isSamePolicy(one: string, other: string, usual: PolicyParameters): boolean {
  const idle = new Set(Object.entries(usual).flatMap(([name, value]) => [`${name}=${value}`, `${name}=`]));
  const essenceOf = (policy: string): string =>
    policy
      .split(/[(,)]/)
      .filter((part) => part !== "" && !idle.has(part))
      .join();
  // Another release might send anything.
  return one === other || (typeof other === "string" && essenceOf(one) === essenceOf(other));
}
