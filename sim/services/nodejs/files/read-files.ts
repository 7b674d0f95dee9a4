import { sep } from "node:path";

/** The project's own files that programs have read or loaded in this thread. They may hold secrets. */
export const readFiles = new Set<string>();

export function noteRead(path: string): void {
  if (!path.includes(`${sep}node_modules${sep}`)) readFiles.add(path);
}
