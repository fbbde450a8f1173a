// Formats compile errors as upstream does: `ERROR: <input>:1:8: …`, the source line and a caret.

export interface CelFault {
  readonly message: string;
  /** An index into the text; undefined for faults of the whole expression. */
  readonly offset: number | undefined;
}

/** The most errors to show. The rest are only counted. */
const SHOWN_MAX = 100;
/** The longest source line that an error message quotes. */
const LINE_MAX = 16_384;

/** All faults, in the order of the text. */
export function showFaults(text: string, faults: readonly CelFault[]): string {
  const placed = faults.toSorted((a, b) => (a.offset ?? -1) - (b.offset ?? -1));
  const lines = placed.slice(0, SHOWN_MAX).map((fault) => showFault(text, fault));
  const rest = faults.length - SHOWN_MAX;
  if (rest > 0) lines.push(`${rest} more errors were truncated`);
  return lines.join('\n');
}

function showFault(text: string, { message, offset }: CelFault): string {
  if (offset === undefined) return `ERROR: <input>:-1:0: ${message}`;
  if (text === '') return `ERROR: <input>:1:0: ${message}`;
  const before = text.slice(0, offset).split('\n');
  const characters = Array.from(before.at(-1) ?? '');
  const head = `ERROR: <input>:${before.length}:${characters.length + 1}: ${message}`;
  const line = (text.split('\n')[before.length - 1] ?? '').replaceAll('\t', ' ');
  if (Buffer.byteLength(line) > LINE_MAX) return head;
  const dots = characters.map((character) => (isWide(character) ? '\uff0e' : '.')).join('');
  const mark = isWide(Array.from(line)[characters.length] ?? '') ? '\uff3e' : '^';
  return `${head}\n | ${line}\n | ${dots}${mark}`;
}

function isWide(character: string): boolean {
  return (character.codePointAt(0) ?? 0) > 0x7f;
}
