// Applying the reported removals and additions to the first list always gives the second.
import { expect, test } from 'vitest';
import { seededRandom } from '../random.ts';
import { changesBetween, ListMemory } from './list-memory.ts';

const itemsFrom = (first: number, count: number) =>
  Array.from({ length: count }, (_, index) => ({ id: first + index }));

test('changesBetween() finds the items that have left and entered a list', () => {
  const items = itemsFrom(0, 100);
  const changed = { id: 50 };
  const [come, ...others] = itemsFrom(1000, 3);
  expect(changesBetween(items, [...items])).toEqual({ left: [], entered: [] });
  expect(changesBetween(items, items.with(50, changed))).toEqual({
    left: [items[50]],
    entered: [changed],
  });
  expect(changesBetween(items, items.toSpliced(20, 5))).toEqual({
    left: items.slice(20, 25),
    entered: [],
  });
  expect(changesBetween(items, items.toSpliced(70, 0, come ?? changed))).toEqual({
    left: [],
    entered: [come],
  });
  expect(changesBetween(items, [...items, ...others])).toEqual({ left: [], entered: others });
  expect(changesBetween(items, [])).toEqual({ left: items, entered: [] });
});

test('applying the result of changesBetween() reproduces the new list after random changes', () => {
  const random = seededRandom(1);
  let items = itemsFrom(0, 30);
  const known = new Set(items);
  for (let step = 0; step < 2000; step++) {
    const added = itemsFrom(step * 100, random.integer(4));
    const next = items.toSpliced(random.integer(items.length + 1), random.integer(4), ...added);
    const { left, entered } = changesBetween(items, next);
    for (const item of left) expect(known.delete(item)).toBe(true);
    for (const item of entered) known.add(item);
    expect([...known].toSorted((a, b) => a.id - b.id)).toEqual(
      next.toSorted((a, b) => a.id - b.id),
    );
    items = next;
  }
});

test('ListMemory recognizes a list while its items are gradually replaced', () => {
  const memory = new ListMemory<{ id: number }, string>();
  let items = itemsFrom(0, 40);
  expect(memory.recall(items, 'a')).toBeUndefined();
  memory.keep({ key: 'a', items, value: 'first' });
  for (let id = 100; id < 300; id++) {
    const entered = [{ id }];
    items = [...items.slice(1), ...entered];
    const value = String(id);
    expect(memory.recall(items, 'a')).toBeDefined();
    memory.keep({ key: 'a', items, value }, entered);
    expect(memory.recall(items.slice(5), 'a')).toEqual({ key: 'a', items, value });
  }
  expect(memory.recall(items, 'b')).toBeUndefined();
  expect(memory.recall([], 'a')).toBeUndefined();
});
