/** Maps incarnation numbers to short display names, such as `n4@2`. */
export type IncarnationNames = Readonly<Record<string, string>>;

/** Replaces the known incarnation numbers in a text, whether they stand alone or follow a node's name. */
export function shortIncarnations(text: string, names: IncarnationNames = {}): string {
  return text.replaceAll(/(@?)\b(\d{16})\b/g, (whole, at: string, number: string) => {
    const name = names[number];
    if (name === undefined) return whole;
    return at === "" ? name : name.slice(name.lastIndexOf("@"));
  });
}
