/**
 * The file that records the replication factor with which a write-ahead log was written. With another factor,
 * a node would look for values on the wrong replicas, and drop copies that are needed. It is a separate file,
 * so earlier releases ignore it.
 */
import { join } from "node:path";
import { COMPUTER } from "./file-system.ts";

const pathIn = (folder: string): string => join(folder, "copies");

/** Returns the recorded replication factor, or null if there is no log or no such record. */
export async function readCopies(folder: string, computer = COMPUTER): Promise<number | null> {
  try {
    const { size } = await computer.stat(join(folder, "log"));
    const copies = Number(await computer.readFile(pathIn(folder), "utf8"));
    return size > 0 && copies > 0 ? copies : null;
  } catch {
    return null;
  }
}

/**
 * Records the replication factor. Errors such as a full disk are ignored, and the next start then finds no
 * record.
 */
export async function noteCopies(folder: string, copies: number, computer = COMPUTER): Promise<void> {
  await computer.writeFile(pathIn(folder), String(copies)).catch(() => {});
}
