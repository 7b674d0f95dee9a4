import { byId, onClick } from "./dom.ts";

/** The button changes between light and dark; until then the page is as the system is. */
export function bindTheme(redraw: () => void = () => undefined): void {
  const { documentElement } = document;
  const systemDark = matchMedia("(prefers-color-scheme: dark)");
  onClick(byId("theme", HTMLElement), () => {
    const isDark = (documentElement.dataset["theme"] ?? (systemDark.matches ? "dark" : "light")) === "dark";
    documentElement.dataset["theme"] = isDark ? "light" : "dark";
    redraw();
  });
  systemDark.addEventListener("change", redraw);
}
