import { expect, test } from 'vitest';
import { pausePrimary } from './pause-writes.ts';

/** A server at offset 9, whose replica reports these offsets one after another. */
async function pause(role: string, offsets: number[], reply = '"OK"') {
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
    replies: reply,
  });
  const send = async (commands: readonly string[]) => {
    sent.push(...commands);
    return offsets.length > 0 ? answerWith(offsets.shift()!) : undefined;
  };
  const cause = await pausePrimary(
    { first: answerWith(0), send },
    60_000,
    new AbortController().signal,
  );
  return { cause, sent, unread: offsets };
}

test('a primary takes no more writes, and is given time until its replicas have all', async () => {
  const sent = ['CLIENT PAUSE 60000 WRITE'];
  expect(await pause('master', [5, 9, 9])).toEqual({ cause: undefined, sent, unread: [9] });
  expect(await pause('master', [5])).toEqual({
    cause: 'its Redis could not be asked',
    sent,
    unread: [],
  });
});

test('a replica is not paused', async () => {
  expect(await pause('slave', [])).toEqual({ cause: undefined, sent: [], unread: [] });
});

test('a refused pause is reported, even if the replicas have all writes so far', async () => {
  const { cause } = await pause('master', [9], 'ERROR,"NOPERM this user has no permissions"');
  expect(cause).toBe('its Redis refuses `CLIENT PAUSE`');
});
