// Prints Stryker's JSON report: each file's share of caught mutations, and its survivors.
const CAUGHT = ['Killed', 'Timeout'];
const NOTES = { Survived: '', NoCoverage: ' (no test runs this code)' };
const CODE_LENGTH_MAX = 160;

export function reportText({ files }) {
  const texts = Object.entries(files).map(([path, file]) => fileText(path, file));
  return texts.join('') || 'These lines have nothing to mutate.\n';
}

function fileText(path, { source, mutants }) {
  const tried = mutants.filter(({ status }) => status !== 'Ignored');
  if (tried.length === 0) return `${path}: nothing to mutate\n`;
  const survivors = tried
    .filter(({ status }) => !CAUGHT.includes(status))
    .toSorted(({ location: { start: a } }, { location: { start: b } }) =>
      a.line === b.line ? a.column - b.column : a.line - b.line,
    );
  const caught = tried.length - survivors.length;
  const percent = Math.floor((100 * caught) / tried.length);
  const lines = survivors.flatMap(({ status, location, replacement }) => [
    `  ${path}:${location.start.line}:${location.start.column}${NOTES[status] ?? ` (${status})`}`,
    `    - ${oneLine(codeAt(source, location))}`,
    `    + ${oneLine(replacement)}`,
  ]);
  const share = `${path}: ${caught} of ${tried.length} mutations caught (${percent} %)`;
  return `${[share, ...lines].join('\n')}\n`;
}

/** Lines and columns count from 1, and the end is exclusive. */
function codeAt(source, { start, end }) {
  const lines = source.split('\n').slice(start.line - 1, end.line);
  lines.push(lines.pop().slice(0, end.column - 1));
  return lines.join('\n').slice(start.column - 1);
}

function oneLine(code) {
  const line = code.replaceAll(/\s+/g, ' ');
  return line.length > CODE_LENGTH_MAX ? `${line.slice(0, CODE_LENGTH_MAX)}…` : line;
}
