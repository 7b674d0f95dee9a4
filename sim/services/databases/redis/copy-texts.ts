/** Extracts the text from a Redis copy, so that it can be replaced by pseudonyms. */
import { readAll } from "../../../engine/wire/input.ts";
import { readResp } from "../../../engine/wire/resp.ts";
import { readValue, type TextSink } from "../privacy/copy-texts.ts";

export function readRedisTexts(body: Buffer, sink: TextSink): void {
  for (const words of readAll(body, readResp)) {
    const [command = "", key = "", ...values] = words as string[];
    if (!["SET", "RPUSH", "SADD", "HSET", "ZADD", "XADD"].includes(command)) continue;
    readValue([key.split(":"), values], sink);
  }
}
