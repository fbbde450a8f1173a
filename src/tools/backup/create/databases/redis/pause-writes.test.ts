import { expect, test } from 'vitest';
import { pausePrimary } from './pause-writes.ts';

/** A server at offset 9, whose replica reports these offsets one after another. */
async function pause(role: string, offsets: number[]) {
  const sent: string[] = [];
  const answerWith = (offset: number) => ({
    info: new Map(
      Object.entries({
        role,
        master_repl_offset: '9',
        slave0: `state=online,offset=${offset},lag=0`,
      }),
    ),
    config: new Map<string, string>(),
    hasStartedSave: false,
  });
  const send = async (commands: readonly string[]) => {
    sent.push(...commands);
    return offsets.length > 0 ? answerWith(offsets.shift()!) : undefined;
  };
  const isSafe = await pausePrimary(
    { first: answerWith(0), send },
    60_000,
    new AbortController().signal,
  );
  return { isSafe, sent, unread: offsets };
}

test('a primary takes no more writes, and is given time until its replicas have all', async () => {
  const sent = ['CLIENT PAUSE 60000 WRITE'];
  expect(await pause('master', [5, 9, 9])).toEqual({ isSafe: true, sent, unread: [9] });
  expect(await pause('master', [5])).toEqual({ isSafe: false, sent, unread: [] });
});

test('a replica is not paused', async () => {
  expect(await pause('slave', [])).toEqual({ isSafe: true, sent: [], unread: [] });
});
