/** The functions of `node:crypto` that return random bytes, numbers and ids, drawn from a seeded source. */
import crypto from "node:crypto";

const BYTES_PER_DRAW = 4;
const TWO_TO_32 = 4_294_967_296;
const TWO_TO_48 = 281_474_976_710_656;

type Callback<T> = (error: Error | null, value: T) => void;

interface RandomSource {
  /** Returns a uniform number in [0, 1). */
  readonly random: () => number;
  readonly wallMs: () => number;
  /** Runs the callback of an asynchronous call. */
  readonly later: (work: () => void) => void;
  readonly nextTick: (work: () => void) => void;
}

export function createRandomBytes({ random, wallMs, later, nextTick }: RandomSource) {
  /** Fills a buffer with random bytes. `offset` and `length` count elements, not bytes. */
  function fill(view: ArrayBufferView | ArrayBuffer, offset = 0, length?: number): void {
    const { BYTES_PER_ELEMENT: unit = 1 } = view as Partial<Uint8Array>;
    const begin = offset * unit;
    const size = length === undefined ? view.byteLength - begin : length * unit;
    const bytes = ArrayBuffer.isView(view)
      ? new Uint8Array(view.buffer, view.byteOffset + begin, size)
      : new Uint8Array(view, begin, size);
    for (let i = 0; i < size;) {
      let word = Math.floor(random() * TWO_TO_32);
      for (let left = BYTES_PER_DRAW; left > 0 && i < size; left--, i++) {
        bytes[i] = word & 0xff;
        word >>>= 8;
      }
    }
  }

  const draw = (size: number): Buffer => {
    const bytes = Buffer.alloc(size);
    fill(bytes);
    return bytes;
  };

  function deliver<T>(value: T, callback: Callback<T> | undefined): T | undefined {
    if (callback === undefined) return value;
    later(() => callback(null, value));
    return undefined;
  }

  const randomBytes = (size: number, callback?: Callback<Buffer>): Buffer | undefined => {
    // Let Node throw its own error for an invalid size or callback.
    const isUsual = typeof size === "number" && size >= 0 && size <= BYTES_MAX;
    if (!isUsual || (callback !== undefined && typeof callback !== "function"))
      crypto.randomBytes(size, callback as never);
    return deliver(draw(Math.floor(size)), callback);
  };

  const randomFillSync = <T extends ArrayBufferView>(view: T, offset?: number, size?: number): T => {
    validateRange(view, offset, size);
    fill(view, offset, size);
    return view;
  };

  const randomFill = <T extends ArrayBufferView>(view: T, ...rest: readonly unknown[]): void => {
    const [offset, size] = rest.filter((each) => typeof each === "number");
    if (typeof rest.at(-1) !== "function") crypto.randomFill(view as never, rest.at(-1) as never);
    validateRange(view, rest[0] === rest.at(-1) ? undefined : rest[0], rest.length < 3 ? undefined : rest[1]);
    fill(view, offset, size);
    deliver(view, rest.at(-1) as Callback<T>);
  };

  const randomInt = (...args: readonly unknown[]): number | undefined => {
    const callback = typeof args.at(-1) === "function" ? (args.at(-1) as Callback<number>) : undefined;
    const limits = args.filter((each) => typeof each === "number");
    const [min, max] = limits.length < 2 ? [0, limits[0] ?? Number.NaN] : (limits as [number, number]);
    if (!(Number.isSafeInteger(min) && Number.isSafeInteger(max) && max > min && max - min < TWO_TO_48)) {
      return crypto.randomInt(min, max);
    }
    const share = (Math.floor(random() * 65_536) + random()) / 65_536;
    const value = min + Math.floor(share * (max - min));
    if (callback === undefined) return value;
    nextTick(() => callback(undefined as never, value));
    return undefined;
  };

  const randomUUID = (options?: crypto.RandomUUIDOptions): string => {
    // Let Node validate the options.
    if (options !== undefined) crypto.randomUUID(options);
    const bytes = draw(16);
    bytes[6] = ((bytes[6] as number) & 0x0f) | 0x40;
    bytes[8] = ((bytes[8] as number) & 0x3f) | 0x80;
    return bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  };

  const randomUUIDv7 = (options?: crypto.RandomUUIDOptions): string => {
    const time = Math.floor(wallMs()).toString(16).padStart(12, "0");
    return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID(options).slice(15)}`;
  };

  const getRandomValues = <T extends ArrayBufferView>(view: T): T => randomFillSync(view);
  const functions = {
    randomBytes,
    pseudoRandomBytes: randomBytes,
    rng: randomBytes,
    prng: randomBytes,
    randomFill,
    randomFillSync,
    randomInt,
    randomUUID,
    ...("randomUUIDv7" in crypto && { randomUUIDv7 }),
    getRandomValues,
  };
  return { draw, functions };
}

const BYTES_MAX = 2_147_483_647;

/** Lets Node validate the arguments of `randomFill`, by filling a copy of the buffer. */
function validateRange(view: unknown, offset: unknown, size: unknown): void {
  if (offset === undefined && size === undefined && ArrayBuffer.isView(view)) return;
  const copy = ArrayBuffer.isView(view) || view instanceof ArrayBuffer ? structuredClone(view) : view;
  crypto.randomFillSync(copy as Uint8Array, offset as number, size as number);
}
