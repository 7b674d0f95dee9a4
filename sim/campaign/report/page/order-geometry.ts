import { CHARACTER, shortened } from "./draw-label.ts";

/** Where the parts of one row of the order stand, in the units of the picture. */
export interface OrderGeometry {
  /** Whether it is drawn for this width, and not scaled to it. */
  readonly isNarrow: boolean;
  readonly width: number;
  /** Where time begins and ends. */
  readonly left: number;
  readonly right: number;
  readonly rowHeight: number;
  readonly barTop: number;
  readonly barHeight: number;
  /** Where the number of an operation in the order ends. */
  readonly numberRight: number;
  /** Where the words stand for a bar, and what of them there is room for. */
  readonly words: (text: string, from: number, to: number) => OrderWords;
}

export interface OrderWords {
  readonly text: string;
  readonly x: number;
  readonly anchor: "start" | "end";
}

/** Words beside their bar; scaled to the page. */
const WIDE: OrderGeometry = {
  isNarrow: false,
  width: 1180,
  left: 112,
  right: 1162,
  rowHeight: 24,
  barTop: 5,
  barHeight: 14,
  numberRight: 102,
  words: (text, from, to) =>
    from > 760
      ? { text, x: from - 8, anchor: "end" }
      : { text, x: Math.max(from, Math.min(to, 700)) + 10, anchor: "start" },
};

/** As wide as a phone: words over their bar. */
function narrow(width: number): OrderGeometry {
  const wordsLeft = 92;
  return {
    isNarrow: true,
    width,
    left: 8,
    right: width - 8,
    rowHeight: 40,
    barTop: 22,
    barHeight: 10,
    numberRight: wordsLeft - 10,
    words: (text) => {
      const room = Math.floor((width - wordsLeft - 8) / CHARACTER);
      return { text: shortened(text, room), x: wordsLeft, anchor: "start" };
    },
  };
}

const NARROW_MAX = 640;

/** @param width of the room for the picture, in CSS pixels */
export function orderGeometry(width: number): OrderGeometry {
  return width > NARROW_MAX ? WIDE : narrow(Math.max(280, width));
}
