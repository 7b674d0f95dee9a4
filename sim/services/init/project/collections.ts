/** Finds the Postman collections in the repository by their content, regardless of file name. */
import { readFileSync, statSync } from "node:fs";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { hostPath, relative } from "../../nodejs/host/paths.ts";
import { fieldsOf, jsonOf } from "../../workloads/openapi/json.ts";
import { filesIn } from "../../workloads/recorded/script/project-sources.ts";

const BYTES_MAX = 20_000_000;
/** Every Postman collection contains the URL of its format's schema. */
const FORMAT = /postman\.com\\?\/[^"]*collection/;

function isCollection(path: string): boolean {
  const text = statSync(path).size > BYTES_MAX ? "" : readFileSync(path, "utf8");
  if (!FORMAT.test(text)) return false;
  const { info, item } = fieldsOf(jsonOf(text.trimStart()));
  return FORMAT.test(String(fieldsOf(info)["schema"])) && Array.isArray(item);
}

export const collectionsIn = (root: string): string[] =>
  filesIn(root)
    .filter((path) => path.endsWith(".json") && tryOr(() => isCollection(hostPath(path)), false))
    .map((path) => relative(root, path));
