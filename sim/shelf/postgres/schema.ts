import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { ShelfError } from "../shelf-error.ts";

/** A piece of SQL, and what to call it in messages. */
export interface SchemaPart {
  readonly name: string;
  readonly text: string;
}

/**
 * @param file of the system, from which paths begin
 * @param schema SQL, or where it is: a file, or a folder whose files are taken in the order of their names
 */
export function readSchema(file: string, schema: string): readonly SchemaPart[] {
  if (!/^\.{0,2}\/\S*$/.test(schema.trim())) return [{ name: "schema", text: schema }];
  const path = resolve(dirname(file), schema.trim());
  if (!existsSync(path)) {
    throw new ShelfError(`schema: there is no ${path}; paths start at the folder of this file`);
  }
  const read = (name: string): SchemaPart => ({
    name,
    text: readFileSync(resolve(path, name), "utf8").replace(/^\uFEFF/, ""),
  });
  if (!statSync(path).isDirectory()) return [{ ...read(path), name: schema.trim() }];
  const names = readdirSync(path).filter((name) => name.endsWith(".sql"));
  if (names.length === 0) throw new ShelfError(`schema: the folder ${path} has no .sql files`);
  return names.toSorted().map((name) => ({ ...read(name), name: join(schema.trim(), name) }));
}

/** @param position of the mistake in the text, as PostgreSQL says it: counted from 1. Many mistakes have none. */
export function schemaError({ name, text }: SchemaPart, message: string, position?: string): ShelfError {
  if (position === undefined) return new ShelfError(`${name}: ${message}`);
  const line = text.slice(0, Number(position) - 1).split("\n").length;
  return new ShelfError(`${name}:${line}: ${message}`);
}
