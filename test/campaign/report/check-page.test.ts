import { expect, test } from "vitest";
import { checkRecording } from "../../../sim/engine/check/check-recording.ts";
import { checkPage } from "../../../sim/campaign/report/check/check-page.ts";
import { edn } from "../../engine/check/check-text.ts";

async function pageOf(text: string): Promise<string> {
  const checked = await checkRecording([new TextEncoder().encode(text)], "h", { isDrawn: true });
  if (!checked.ok) throw new Error(JSON.stringify(checked.problems));
  return checkPage([{ file: "h", expected: null, checked: checked.value, problems: [], ms: 1 }]);
}

const bars = (page: string, kind: string): string[] =>
  [...page.matchAll(new RegExp(`<g class="op ${kind}"[^>]*><title>([^<]*)`, "g"))].map(
    ([, title = ""]) => title,
  );
const texts = (page: string): string[] =>
  [...page.matchAll(/<text x="[\d.]+" y="[\d.]+">([^<]*)/g)].map(([, text = ""]) => text);

test("the page of a valid history numbers its operations in an order that explains every response", async () => {
  const page = await pageOf(
    edn(
      "0 invoke write 1",
      "1 invoke read",
      "1 ok read 1",
      "0 ok write 1",
      "0 invoke write 1",
      "0 info write 1",
    ),
  );
  expect(bars(page, "ok")).toEqual(["line 1, 0: write 1 (ok)", "line 2, 1: read → 1 (ok)"]);
  expect(bars(page, "indeterminate")).toHaveLength(1);
  expect(texts(page).slice(0, 2)).toEqual(["1. write 1", expect.stringMatching(/^2\. /)]);
  expect(page).toContain("The numbers give a sequential order that explains every response.");
});

test("the page of an invalid history highlights the contradicting operations", async () => {
  const page = await pageOf(edn("0 invoke write 1", "0 ok write 1", "1 invoke read", "1 ok read 2"));
  expect(bars(page, "wrong")).toContain("line 3, 1: read → 2 (ok)");
  expect(page).toContain("The operations in red contradict each other.");
});

test("the page draws a dependency cycle between transactions, and escapes HTML in key names", async () => {
  const page = await pageOf(
    edn(
      '0 invoke txn [[:append "<b>" 1] [:r y nil]]',
      '1 invoke txn [[:append y 1] [:r "<b>" nil]]',
      '0 ok txn [[:append "<b>" 1] [:r y nil]]',
      '1 ok txn [[:append y 1] [:r "<b>" nil]]',
    ),
  );
  expect(page).toMatch(/<svg class="cycle" role="img" aria-label="T1 before T2 \(rw\), T2 before T1 \(rw\)"/);
  expect(bars(page, "wrong")).toHaveLength(2);
  expect(page).not.toContain("<b>");
});
