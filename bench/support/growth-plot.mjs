// Draws how the cost of a pod grows: a small diagram for each kind of work, as one SVG that is
// legible on light and on dark pages.
const WIDTH = 240;
const HEIGHT = 170;
const LEFT = 34;
const RIGHT = 12;
const TOP = 30;
const BOTTOM = 34;
const COLUMNS = 2;
/** Of Okabe and Ito: told apart by everybody. */
const COLOURS = { create: '#0072b2', update: '#d55e00', delete: '#009e73' };
const STYLE = `text { font: 11px system-ui, sans-serif; fill: #57606a }
.title { font-weight: 600; fill: #24292f }
.axis { stroke: #8c959f; stroke-width: 1 }
.grid { stroke: #8c959f; stroke-width: 1; opacity: .25 }
@media (prefers-color-scheme: dark) { text { fill: #9198a1 } .title { fill: #f0f6fc } }`;

/** `1000` as `1k`. */
const short = (count) => (count < 1000 ? String(count) : `${count / 1000}k`);

function diagram({ title, label, points }, top) {
  const counts = points.map(({ pods }) => pods);
  const first = Math.log(Math.min(...counts));
  const last = Math.log(Math.max(...counts));
  const x = (pods) => LEFT + ((Math.log(pods) - first) / (last - first)) * (WIDTH - LEFT - RIGHT);
  const y = (cost) => HEIGHT - BOTTOM - (cost / top) * (HEIGHT - TOP - BOTTOM);
  const text = (words, [left, down], more = '') =>
    `<text x="${left.toFixed(1)}" y="${down.toFixed(1)}" ${more}>${words}</text>`;
  const line = (kind, [x1, y1], [x2, y2]) =>
    `<line class="${kind}" x1="${x1}" y1="${y1}" x2="${x2}" y2="${y2}"/>`;
  const parts = [text(title, [LEFT, 16], 'class="title"')];
  for (const cost of [0, top / 2, top]) {
    parts.push(line(cost === 0 ? 'axis' : 'grid', [LEFT, y(cost)], [WIDTH - RIGHT, y(cost)]));
    parts.push(text(cost, [LEFT - 6, y(cost) + 4], 'text-anchor="end"'));
  }
  for (const pods of counts) {
    parts.push(text(short(pods), [x(pods), HEIGHT - BOTTOM + 15], 'text-anchor="middle"'));
  }
  parts.push(text(label, [(LEFT + WIDTH - RIGHT) / 2, HEIGHT - 5], 'text-anchor="middle"'));
  for (const [name, colour] of Object.entries(COLOURS)) {
    const known = points.filter((point) => point[name] !== undefined);
    if (known.length === 0) continue;
    const path = known.map((point) => `${x(point.pods).toFixed(1)},${y(point[name]).toFixed(1)}`);
    parts.push(
      `<polyline fill="none" stroke="${colour}" stroke-width="2" points="${path.join(' ')}"/>`,
    );
    for (const place of path) {
      const [cx, cy] = place.split(',');
      parts.push(`<circle cx="${cx}" cy="${cy}" r="2.5" fill="${colour}"/>`);
    }
  }
  return parts.join('\n');
}

/**
 * `diagrams`: title, what the pods are that are counted (`label`), and points with `pods` and the
 * costs of create, update and delete, as far as there are such.
 */
export function drawGrowth(diagrams) {
  const costs = diagrams.flatMap(({ points }) =>
    points.flatMap((point) => Object.keys(COLOURS).map((name) => point[name] ?? 0)),
  );
  const top = Math.ceil(Math.max(...costs) / 10) * 10;
  const rows = Math.ceil(diagrams.length / COLUMNS);
  const width = WIDTH * Math.min(diagrams.length, COLUMNS);
  const height = HEIGHT * rows + 20;
  const groups = diagrams.map((each, index) => {
    const left = (index % COLUMNS) * WIDTH;
    const down = Math.floor(index / COLUMNS) * HEIGHT;
    return `<g transform="translate(${left} ${down})">\n${diagram(each, top)}\n</g>`;
  });
  const legend = Object.entries(COLOURS).map(([name, colour], index) => {
    const left = LEFT + index * 70;
    const mark = `<rect x="${left}" y="${height - 13}" width="10" height="3" fill="${colour}"/>`;
    return `${mark}<text x="${left + 15}" y="${height - 8}">${name}</text>`;
  });
  const unit = `<text x="${LEFT + 220}" y="${height - 8}">ms of CPU for each pod</text>`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" role="img">`,
    `<title>CPU time for each pod, by number of pods</title>`,
    `<style>${STYLE}</style>`,
    ...groups,
    ...legend,
    unit,
    '</svg>\n',
  ].join('\n');
}
