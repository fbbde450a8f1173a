// What others have written stays text in a terminal: it moves no cursor and begins no line.

const COLOURS = /\p{Cc}\[[0-9;]*m/gu;
/** Control characters, ends of lines, and the marks that turn the direction of writing. */
const ACTIVE = /[\p{Cc}\u2028\u2029\u202A-\u202E\u2066-\u2069]/gu;

/** One line, without colours, and with `\x1b` for what a terminal would obey. */
export function terminalLine(text: string): string {
  const plain = text.replace(COLOURS, (found) => (found.startsWith('\u001B') ? '' : found));
  return plain.replace(/\r?\n|\t/g, ' ').replace(ACTIVE, (character) => {
    const code = character.charCodeAt(0).toString(16);
    return code.length > 2 ? `\\u${code}` : `\\x${code.padStart(2, '0')}`;
  });
}
