/** Converts a numeric column value to a number, or keeps the text if the conversion would lose digits. */
export function numberIfExact(text: string): number | string {
  const digits = text
    .replace(/e.*/i, "")
    .replace(/(\.\d*?)0+$/, "$1")
    .replaceAll(/\D/g, "")
    .replace(/^0+/, "");
  return digits.length <= 15 || String(Number(text)) === text ? Number(text) : text;
}
