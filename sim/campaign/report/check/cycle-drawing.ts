import type { ShownCycle } from "../../../engine/check/transactions/transaction-report.ts";
import { escapeHtml } from "../html/document.ts";

const RADIUS = 110;
const NODE_RADIUS = 20;
const [WIDTH, HEIGHT] = [420, 320] as const;

/**
 * Draws a dependency cycle as SVG: the transactions in a circle, each with an arrow to the one that must
 * follow it.
 */
export function drawCycle({ steps }: ShownCycle, id: string): string {
  const points = steps.map((_, index) => {
    const angle = (2 * Math.PI * index) / steps.length - Math.PI / 2;
    return { x: WIDTH / 2 + 1.2 * RADIUS * Math.cos(angle), y: HEIGHT / 2 + RADIUS * Math.sin(angle) };
  });
  const parts = steps.map(({ kind, key, from }, index) => {
    const start = points[index] as (typeof points)[number];
    const end = points[(index + 1) % points.length] as (typeof points)[number];
    const [dx, dy] = [end.x - start.x, end.y - start.y];
    const length = Math.hypot(dx, dy) || 1;
    // Curve the arrows outwards, so that those of a two-transaction cycle do not overlap.
    const bend = 34;
    const middle = {
      x: (start.x + end.x) / 2 + (dy / length) * bend,
      y: (start.y + end.y) / 2 - (dx / length) * bend,
    };
    const towards = (point: typeof start): typeof start => {
      const distance = Math.hypot(middle.x - point.x, middle.y - point.y) || 1;
      const share = (NODE_RADIUS + 4) / distance;
      return { x: point.x + (middle.x - point.x) * share, y: point.y + (middle.y - point.y) * share };
    };
    const [a, b] = [towards(start), towards(end)];
    const name = key === null ? kind : `${kind} ${key}`;
    const label = { x: middle.x + (dy / length) * 16, y: middle.y - (dx / length) * 16 + 4 };
    return (
      `<path d="M${at(a)} Q${at(middle)} ${at(b)}" marker-end="url(#${id})"/>` +
      `<text x="${label.x.toFixed(1)}" y="${label.y.toFixed(1)}">${escapeHtml(name.slice(0, 24))}</text>` +
      `<circle cx="${start.x.toFixed(1)}" cy="${start.y.toFixed(1)}" r="${NODE_RADIUS}"/>` +
      `<text class="node" x="${start.x.toFixed(1)}" y="${(start.y + 4).toFixed(1)}">${from}</text>`
    );
  });
  const label = steps.map(({ from, to, kind }) => `${from} before ${to} (${kind})`).join(", ");
  return (
    `<svg class="cycle" role="img" aria-label="${escapeHtml(label)}" width="${WIDTH}" height="${HEIGHT}" viewBox="0 0 ${WIDTH} ${HEIGHT}">` +
    `<defs><marker id="${id}" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="8" markerHeight="8" orient="auto"><path d="M0 0L8 4L0 8z"/></marker></defs>${parts.join("")}</svg>`
  );
}

function at({ x, y }: { readonly x: number; readonly y: number }): string {
  return `${x.toFixed(1)} ${y.toFixed(1)}`;
}

export const CYCLE_STYLE = `
.cycle{max-width:100%;height:auto}.cycle text{font:12px ui-monospace,Menlo,Consolas,monospace;fill:var(--ink);text-anchor:middle}
.cycle path{fill:none;stroke:var(--bad);stroke-width:1.5}.cycle marker path{fill:var(--bad);stroke:none}
.cycle circle{fill:var(--panel);stroke:var(--ink);stroke-width:1.5}`;
