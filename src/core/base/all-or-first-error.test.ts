import { expect, it } from 'vitest';
import { mapInLanes } from './all-or-first-error.ts';

/** Work that ends only when the test says so. */
function heldWork() {
  const started = new Map<number, { resolve(text: string): void; reject(error: Error): void }>();
  const work = (item: number) =>
    new Promise<string>((resolve, reject) => void started.set(item, { resolve, reject }));
  return { started, work };
}
const settled = () => new Promise(setImmediate);

it('keeps to its lanes, and returns the results in the order of the items', async () => {
  const { started, work } = heldWork();
  const all = mapInLanes([1, 2, 3], 2, work);
  expect([...started.keys()]).toEqual([1, 2]);
  started.get(2)!.resolve('two');
  await settled();
  started.get(3)!.resolve('three');
  started.get(1)!.resolve('one');
  expect(await all).toEqual(['one', 'two', 'three']);
});

it('starts nothing after a failure, and throws only when the other lanes have ended', async () => {
  const { started, work } = heldWork();
  let outcome: unknown;
  const all = mapInLanes([1, 2, 3], 2, work).catch((error: unknown) => (outcome = error));
  started.get(1)!.reject(new Error('full'));
  await settled();
  expect(outcome).toBeUndefined();
  started.get(2)!.resolve('two');
  await all;
  expect(outcome).toEqual(new Error('full'));
  expect([...started.keys()]).toEqual([1, 2]);
});
