// The number of a stop signal, in every notation that images use: `SIGRTMIN+3`, `QUIT`, `15`.
// Node.js knows only names, and not those of real-time signals.
import { constants } from 'node:os';

/** As C libraries for Linux count them, which keep the first two for themselves. */
const RTMIN = 34;
const RTMAX = 64;

const NUMBERS: ReadonlyMap<string, number> = new Map<string, number>([
  ...Object.entries(constants.signals),
  ['SIGCLD', constants.signals.SIGCHLD],
]);

/** SIGTERM for what is no signal: its container would be killed without a word otherwise. */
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
