import { expect, test } from 'vitest';
import { ManualClock } from '../base/manual-clock.ts';
import { followLog } from './follow-log.ts';

type Line = readonly [stamp: string, text: string];

/**
 * A kubelet whose log grows by one stage with each connection. The connection is cut after a quiet
 * minute, except in the last stage.
 */
async function follow(
  stages: readonly (readonly Line[])[],
  {
    tail,
    pieceBytes = 1000,
    quietMs = 60_000,
  }: Partial<Record<'tail' | 'pieceBytes' | 'quietMs', number>> = {},
) {
  const clock = new ManualClock();
  let stage = 0;
  async function* serve({ sinceTime, tailLines, follow: isFollowed }: Record<string, string>) {
    const lines = stages
      .slice(0, stage + 1)
      .flat()
      .map(([stamp, text]) => ({ stamp: stamp && `2030-01-01T00:00:${stamp}Z`, text }))
      .filter(({ stamp }) => !(Date.parse(stamp) < Date.parse(sinceTime ?? '')))
      .slice(tailLines ? -Number(tailLines) : 0);
    const bytes = Buffer.from(
      lines.map(({ stamp, text }) => (stamp && `${stamp} `) + text).join(''),
    );
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
    if (!isFollowed || ++stage === stages.length) return;
    clock.advance(quietMs);
    throw new Error('aborted');
  }
  const pieces: Buffer[] = [];
  for await (const piece of followLog(async (query) => serve(query), { tail, clock }))
    pieces.push(piece);
  return Buffer.concat(pieces).toString();
}

const STAGES: Line[][] = [
  [
    ['01.2', 'old\n'],
    ['02.000000001', 'same\n'],
    ['02.000000001', 'same\n'],
    ['02', '2030 größer\n'],
  ],
  [],
  [['50.5', 'same\n']],
];

test.each([1, 7, 1000])(
  'no line is lost or repeated, with pieces of %i bytes',
  async (pieceBytes) => {
    expect(await follow(STAGES, { pieceBytes })).toBe('old\nsame\nsame\n2030 größer\nsame\n');
  },
);

test('the lines that --tail has left out stay out', async () => {
  const stages = [STAGES[0]!.slice(0, 3), [], STAGES[2]!];
  expect(await follow(stages, { tail: 1 })).toBe('same\nsame\n');
  expect(await follow(stages, { tail: 0 })).toBe('same\n');
});

test('a line that was unfinished at the cut is completed', async () => {
  expect(await follow([[['01', 'loading ']], [['', 'done\n']]])).toBe('loading done\n');
});

test('a server that sends no timestamps repeats nothing either', async () => {
  expect(await follow([[['', 'one\n']], [], [['', '2']]])).toBe('one\n2');
});

test('a connection that breaks in the middle of the output is an error', async () => {
  await expect(follow(STAGES, { quietMs: 10 })).rejects.toThrow('aborted');
});
