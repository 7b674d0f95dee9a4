/**
 * Keywords that show that a run may use a session feature. Emulating a feature costs extra queries, so it
 * stays off until a statement or stored function contains its keyword. A false positive only costs time.
 */
const KEYWORDS = {
  timeouts: /_timeout\b/i,
  temporary: /\b(?:temp|temporary|pg_temp)\b/i,
  named: /\b(?:prepare|hold)\b/i,
};

export type Feature = keyof typeof KEYWORDS;

export function featuresIn(text: string): Feature[] {
  return (Object.keys(KEYWORDS) as Feature[]).filter((feature) => KEYWORDS[feature].test(text));
}
