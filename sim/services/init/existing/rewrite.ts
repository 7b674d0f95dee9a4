import { existsSync, readFileSync } from "node:fs";
import { writeSourceWhole } from "../../../engine/files/write-file.ts";
import { hostPath } from "../../nodejs/host/paths.ts";

const BYTE_ORDER_MARK = "\uFEFF";

/**
 * Overwrites a user's file but keeps its line endings and byte order mark, so that git does not show every
 * line as changed.
 *
 * @param text the new content, with LF line endings and no byte order mark
 */
export function rewrite(path: string, text: string): void {
  const file = hostPath(path);
  const before = existsSync(file) ? readFileSync(file, "utf8") : "";
  const mark = before.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : "";
  writeSourceWhole(file, mark + (before.includes("\r\n") ? text.replaceAll("\n", "\r\n") : text));
}
