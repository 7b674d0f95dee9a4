import { PAGE_FORMAT, PAGE_VERSION, type PagePayload } from "./payload.ts";

/** An error whose message the page shows instead of the run. */
export class PageProblem extends Error {
  override readonly name = "PageProblem";
}

const AGAIN = "Write it again with: cache-sim replay PLAN --html FILE.html";

/** Decodes and validates the page's embedded data. Throws a PageProblem if it is unusable. */
export async function unpackPayload(base64: string): Promise<PagePayload> {
  if (typeof DecompressionStream === "undefined") {
    throw new PageProblem(
      "This browser cannot unpack the run (it has no DecompressionStream): use one of 2023 or later.",
    );
  }
  const payload = await decode(base64.trim()).catch(() => null);
  if (payload === null) {
    throw new PageProblem(
      `The run in this report is damaged: part of the file was changed or is missing. Copy the file again. ${AGAIN}`,
    );
  }
  if (payload.format !== PAGE_FORMAT || payload.version !== PAGE_VERSION) {
    throw new PageProblem(`The run in this report is of another version than its viewer. ${AGAIN}`);
  }
  return payload as PagePayload;
}

/** Gzip data ends with a checksum, so any corruption makes this throw. */
async function decode(base64: string): Promise<Partial<PagePayload> | null> {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let place = 0; place < binary.length; place++) bytes[place] = binary.charCodeAt(place);
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  return JSON.parse(await new Response(stream).text()) as Partial<PagePayload> | null;
}
