const TEXT_MAX = 60;
const KEYS_MAX = 5;

function shorten(text: string): string {
  return text.length <= TEXT_MAX ? text : `${text.slice(0, TEXT_MAX - 1)}…`;
}

/**
 * Describes a value in one short line for an error message. It calls no methods and follows no references, so
 * circular values and throwing `toString` methods are safe.
 */
export function describeValue(value: unknown): string {
  switch (typeof value) {
    case "string":
      return shorten(JSON.stringify(value));
    case "bigint":
      return shorten(`${value}n`);
    case "function":
      return "a function";
    case "object": {
      if (value === null) return "null";
      if (Array.isArray(value)) return `an array of ${value.length}`;
      const keys = Object.keys(value);
      const shown = keys.slice(0, KEYS_MAX).join(", ") + (keys.length > KEYS_MAX ? ", …" : "");
      return shorten(keys.length === 0 ? "an object without keys" : `an object { ${shown} }`);
    }
    case "undefined":
    case "boolean":
    case "number":
    case "symbol":
      // `String` prints -0 as 0, which would hide the cause of the error.
      return Object.is(value, -0) ? "-0" : String(value);
  }
}
