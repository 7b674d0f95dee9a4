import { byId, onClick } from "./dom.ts";

/**
 * Makes the theme button toggle between light and dark. Until it is used, the page follows the system
 * setting.
 */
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
