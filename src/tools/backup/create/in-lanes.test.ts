import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { PersistentVolumeClaim as Claim } from '../../../core/api/generated/types.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { copyInLanes } from './in-lanes.ts';

interface Copy {
  resolve: () => void;
  reject: (error?: Error) => void;
  work: OperationContext;
}

/** Each letter is a namespace with one PVC. `pairs` maps a primary to its replica. */
function start(letters: string, pairs: Record<string, string> = {}) {
  const namespaces = letters
    .split('')
    .map((namespace) => [{ metadata: { namespace } }]) as Claim[][];
  const claimsOf = (letter: string) => namespaces[letters.indexOf(letter)]!;
  const replicas = new Map(
    Object.entries(pairs).map(([one, other]) => [claimsOf(one)[0]!, claimsOf(other)]),
  );
  const running = new Map<string, Copy>();
  const shown: unknown[] = [];
  const copy = ([claim]: readonly Claim[], work: OperationContext) =>
    new Promise<void>((resolve, reject) => {
      running.set(claim!.metadata.namespace!, { resolve, reject, work });
    });
  const work = operationContextOf({ onProgress: (progress) => shown.push(progress?.what) });
  const done = copyInLanes({ namespaces, replicas, copy }, work);
  done.catch(() => {});
  const after = async (name: string, error?: Error) => {
    running.get(name)?.[error ? 'reject' : 'resolve'](error);
    running.delete(name);
    await setImmediate();
    return [...running.keys()].join('');
  };
  return { running, shown, done, after };
}

test('four namespaces are copied at once, and a primary only after its replica', async () => {
  const { after } = start('abcdef', { c: 'b' });
  expect(await after('')).toBe('abd');
  expect(await after('a')).toBe('bde');
  expect(await after('b')).toBe('decf');
});

test('a failure interrupts the others, and is thrown when they have cleaned up', async () => {
  const { after, running, done } = start('abcde');
  await after('');
  const full = new Error('the target is full');
  expect(await after('c', full)).toBe('abd');
  expect(running.get('a')!.work.signal.reason).toBe(full);
  await after('a', new Error('interrupted'));
  await after('b');
  expect(await Promise.race([done, setImmediate('waits')])).toBe('waits');
  expect(await after('d')).toBe('');
  await expect(done).rejects.toBe(full);
});

test('the line of progress follows one transfer to its end', async () => {
  const { after, running, shown } = start('ab');
  await after('');
  const report = (name: string, isOver = false) =>
    running.get(name)!.work.onProgress!(
      isOver ? undefined : { what: name, bytes: 1, totalBytes: 2 },
    );
  for (const name of 'abab') report(name);
  report('b', true);
  report('a', true);
  report('b');
  expect(shown).toEqual(['a', 'a', undefined, 'b']);
});
