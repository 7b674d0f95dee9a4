/** Error replies for Redis commands that this server does not support, with hints about alternatives. */
import { Failure } from "../protocol/reply.ts";
import { optionOf, type Text, wordOf } from "../text.ts";

const LACKS = "this server stores strings, hashes and sets, but no";

const HINTS: readonly (readonly [names: RegExp, hint: string])[] = [
  [
    /^(?:B?[LR]M?(?:PUSHX?|POP|POPLPUSH|MOVE)|L(?:LEN|RANGE|INDEX|INSERT|SET|REM|TRIM|POS))$/,
    `${LACKS} lists`,
  ],
  [/^H(?:P?(?:EXPIRE(?:AT|TIME)?|TTL)|PERSIST|[GS]ETEX)$/, "fields have no TTL here; use EXPIRE on the hash"],
  [/^(?:B?Z[A-Z]+|GEO[A-Z]+)$/, `${LACKS} sorted sets`],
  [/^X[A-Z]+$/, `${LACKS} streams`],
  [
    /^(?:(?:BG)?SAVE|LASTSAVE|BGREWRITEAOF)$/,
    "with --journal each write is on disk before it is answered; for a copy, run phyxius-cache backup",
  ],
  [/^SHUTDOWN$/, "end the node with SIGTERM, and it hands over its values first"],
];

/** Returns a hint in parentheses to append to the error, or an empty string if there is none. */
function hintOf(name: Text): string {
  const hint = HINTS.find(([names]) => names.test(optionOf(name)))?.[1];
  return hint === undefined ? "" : `(${hint})`;
}

/** @param isKnown whether the server supports the command outside scripts */
export function unknownInScript(name: Text, isKnown: boolean): Failure {
  if (isKnown) return new Failure("ERR This Redis command is not allowed from script");
  return new Failure(`ERR Unknown Redis command called from script ${hintOf(name)}`.trimEnd());
}

const SHOWN_LENGTH_MAX = 128;

export function unknownCommand([name = "", ...words]: readonly Text[]): Failure {
  let shown = "";
  for (const word of words) {
    if (shown.length >= SHOWN_LENGTH_MAX) break;
    shown += `'${wordOf(word).slice(0, SHOWN_LENGTH_MAX - shown.length)}' `;
  }
  const called = wordOf(name).slice(0, SHOWN_LENGTH_MAX);
  return new Failure(`ERR unknown command '${called}', with args beginning with: ${shown}${hintOf(called)}`);
}
