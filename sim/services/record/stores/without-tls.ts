/** Removes TLS from database URLs, because the simulator's databases do not support it. */

/**
 * Matches the TLS options of libpq, Prisma, mysql2 and the MongoDB driver, such as `sslmode`, `sslaccept` and
 * `tlsCAFile`.
 */
const OF_TLS = /^(?:ssl|tls|channel_binding)/i;
const TURNED_OFF = /^(?:sslmode=(?:disable|allow|prefer)|(?:ssl|tls)=(?:false|0))$/i;
/** URL options that turn TLS off. They override any TLS settings that the code passes to the driver. */
const PLAIN: Readonly<Record<string, string>> = {
  postgres: "sslmode=disable",
  postgresql: "sslmode=disable",
  mongodb: "tls=false",
};

/** Returns a database URL with TLS turned off. Any other text is returned unchanged. */
export function withoutTls(text: string): string {
  const [, scheme, place, query = ""] =
    /^(postgres(?:ql)?|mysql|mariadb|mongodb|rediss):(\/\/[^?]*)(?:\?(.*))?$/.exec(text) ?? [];
  if (scheme === undefined) return text;
  if (scheme === "rediss") return text.replace(scheme, "redis");
  const options = query.split("&");
  if (!options.some((each) => OF_TLS.test(each) && !TURNED_OFF.test(each))) return text;
  const kept = [...options.filter((each) => !OF_TLS.test(each)), ...[PLAIN[scheme] ?? []].flat()];
  return `${scheme}:${place}${kept.length === 0 ? "" : `?${kept.join("&")}`}`;
}
