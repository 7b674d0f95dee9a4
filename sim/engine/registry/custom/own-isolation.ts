import { type IsolationLevel, levelNamed, whyNoLevel } from "../../check/transactions/isolation-levels.ts";
import { type OwnSystem, type OwnVariant, SystemFileError } from "./own-system.ts";

/**
 * The isolation levels by which the transactions of a system are judged, each once. Throws `SystemFileError`.
 */
export function levelsOf(file: string, own: OwnSystem): readonly IsolationLevel[] {
  const { isolation, variants = {}, model, isKeyed } = own;
  const levels = [
    levelAt(`${file}: system.isolation`, isolation),
    ...Object.entries(variants).map(([name, variant]) =>
      levelAt(`${file}: system.variants.${name}.isolation`, variant.isolation),
    ),
  ].filter((level) => level !== undefined);
  if (levels.length > 0 && model !== undefined) {
    throw new SystemFileError(
      `${file}: system.model: transactions are judged by their isolation level: leave out the model, or the level`,
    );
  }
  if (levels.length > 0 && isKeyed === true) {
    throw new SystemFileError(
      `${file}: system.isKeyed: transactions name the keys that they read and write: leave it out`,
    );
  }
  return [...new Set(levels)];
}

/** The isolation level that a variant promises. */
export function levelOf({ isolation }: OwnSystem, variant?: OwnVariant): IsolationLevel | undefined {
  const name = variant?.isolation ?? isolation;
  return name === undefined ? undefined : levelNamed(name);
}

function levelAt(place: string, name: string | undefined): IsolationLevel | undefined {
  if (name === undefined) return undefined;
  const level = levelNamed(name);
  if (level === undefined) throw new SystemFileError(`${place}: ${whyNoLevel(name)}`);
  return level;
}
