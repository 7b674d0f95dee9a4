import { outputText } from "../../engine/files/output.ts";

/**
 * The warnings already printed. A property test calls the library hundreds of times, and each warning should
 * appear once.
 */
const warned = new Set<string>();

export function warnOnce(warning: string): void {
  // oxlint-disable-next-line no-console -- Test runners show it under the name of the test.
  if (!warned.has(warning)) console.warn(outputText(warning));
  warned.add(warning);
}
