// The number of a stop signal, in every notation that images use: `SIGRTMIN+3`, `QUIT`, `15`.
// Node.js knows only names, and not those of real-time signals.
import { constants } from 'node:os';

/**
 * The range of real-time signals as libc numbers them. libc reserves the kernel's first two for
 * itself.
 */
const RTMIN = 34;
const RTMAX = 64;

const NUMBERS: ReadonlyMap<string, number> = new Map<string, number>([
  ...Object.entries(constants.signals),
  ['SIGCLD', constants.signals.SIGCHLD],
]);

/**
 * Falls back to SIGTERM for an unknown signal, so that the container is not killed without warning.
 */
export function stopSignalNumber(text: string | undefined): number {
  const name = (text ?? '').trim().toUpperCase().replace(/^SIG/, '');
  return numberOf(name) ?? constants.signals.SIGTERM;
}

function numberOf(name: string): number | undefined {
  const [, end, offset = '0'] = /^RT(MIN|MAX)(?:[+-](\d+))?$/.exec(name) ?? [];
  if (end === 'MIN') return within(RTMIN + Number(offset), RTMIN);
  if (end === 'MAX') return within(RTMAX - Number(offset), RTMIN);
  return /^\d+$/.test(name) ? within(Number(name), 1) : NUMBERS.get(`SIG${name}`);
}

const within = (number: number, least: number) =>
  number >= least && number <= RTMAX ? number : undefined;
