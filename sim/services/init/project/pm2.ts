/** The applications of a configuration file of PM2. A file of JavaScript is parsed, and only its literals are read. */
import { readUserText } from "../../../engine/files/env-file.ts";
import { type Node, oxc, walk } from "../../nodejs/program/transform/syntax.ts";
import { type Fields, fieldsOf, isObject } from "../../workloads/openapi/json.ts";
import { readYaml } from "./manifest.ts";
import { UNKNOWN } from "./shell.ts";

export const isPm2File = (file: string): boolean => /\.config\.[cm]?js$|\.json$|\.ya?ml$/.test(file);

function valueOf(node: Node | null): unknown {
  if (node?.type === "Literal") return node.value;
  if (node?.type === "UnaryExpression" && node.operator === "-") return -Number(valueOf(node.argument));
  if (node?.type === "ArrayExpression") return node.elements.map(valueOf);
  // As in `process.env.PORT || 3000`.
  if (node?.type === "LogicalExpression") return valueOf(node.right);
  if (node?.type !== "ObjectExpression") return UNKNOWN;
  return Object.fromEntries(
    node.properties.flatMap((each) =>
      each.type === "Property"
        ? [[each.key.type === "Identifier" ? each.key.name : valueOf(each.key), valueOf(each.value)]]
        : [],
    ),
  );
}

export function readPm2(file: string): Fields[] {
  const found: unknown[] = [];
  if (file.endsWith("js"))
    walk(
      oxc().parseSync(file, readUserText(file, file)).program,
      (node) => void (node.type === "ObjectExpression" && found.push(valueOf(node))),
    );
  else {
    const document = readYaml(file);
    found.push(...[fieldsOf(document)["apps"] ?? document].flat());
  }
  return found.filter(isObject).filter(({ script }) => typeof script === "string");
}
