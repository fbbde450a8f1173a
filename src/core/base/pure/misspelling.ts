// Detects typos.

/**
 * The minimum word length for typo detection, because shorter words often differ by only one
 * letter.
 */
const LETTERS_MIN = 4;

/**
 * True if two words differ by at most one added, missing, replaced or swapped letter, ignoring
 * case.
 */
export function isSpeltLike(written: string, known: string): boolean {
  const left = written.toLowerCase();
  const right = known.toLowerCase();
  if (left === right) return true;
  if (right.length < LETTERS_MIN) return false;
  let at = 0;
  while (left[at] === right[at]) at++;
  const agreeAfter = (inLeft: number, inRight: number) =>
    left.slice(at + inLeft) === right.slice(at + inRight);
  const isSwap = left[at] === right[at + 1] && left[at + 1] === right[at];
  return agreeAfter(1, 0) || agreeAfter(0, 1) || agreeAfter(1, 1) || (isSwap && agreeAfter(2, 2));
}
