import { byId, copyAndSay, onClick } from "./dom.ts";
import { bindTheme } from "./theme.ts";

/** Expands and focuses the finding that the URL fragment points to. */
function openTarget(): void {
  const target = document.getElementById(location.hash.slice(1));
  if (!(target instanceof HTMLDetailsElement)) return;
  target.hidden = false;
  target.open = true;
  target.scrollIntoView();
  target.querySelector("summary")?.focus();
}

function bindFilter(input: HTMLInputElement): void {
  const entries = [...document.querySelectorAll<HTMLElement>(".entry")];
  input.addEventListener("input", () => {
    const words = input.value.toLowerCase().split(/\s+/);
    for (const entry of entries) {
      const text = entry.querySelector("summary")?.textContent.toLowerCase() ?? "";
      entry.hidden = !words.every((word) => text.includes(word));
    }
    const { length } = entries.filter(({ hidden }) => !hidden);
    byId("filtered", HTMLElement).textContent =
      input.value === "" ? "" : `${length} of ${entries.length} findings and warnings match.`;
  });
  document.addEventListener("keydown", (event) => {
    if (event.key !== "/" || event.target === input) return;
    event.preventDefault();
    input.focus();
  });
}

bindTheme();
for (const button of document.querySelectorAll<HTMLButtonElement>("button.copy"))
  onClick(button, () => void copyAndSay(button, button.previousElementSibling?.textContent ?? ""));
const filter = document.getElementById("filter");
if (filter instanceof HTMLInputElement) bindFilter(filter);
addEventListener("hashchange", openTarget);
openTarget();
