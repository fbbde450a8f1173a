import fc from 'fast-check';
import { expect, test } from 'vitest';
import { FileTree } from './file-tree.ts';

const isWithin = (inner: string, outer: string) => `${inner}/`.startsWith(`${outer}/`);

test('FileTree finds the same overlapping paths as a comparison of all pairs', () => {
  const path = fc.array(fc.constantFrom('a', 'b', ''), { minLength: 1, maxLength: 4 });
  const files = fc.array(path, { maxLength: 9 });
  fc.assert(
    fc.property(files, (parts) => {
      const tree = new FileTree();
      const before: string[] = [];
      for (const file of parts.map((names) => names.join('/')).filter((name) => name !== '')) {
        const found = tree.add({ path: file, source: '' }).map((other) => other.path);
        expect(found).toEqual(
          before.filter((other) => isWithin(file, other) || isWithin(other, file)),
        );
        before.push(file);
      }
    }),
    { seed: 5, numRuns: 500 },
  );
});

test('FileTree reports at most 100 overlapping paths', () => {
  const tree = new FileTree();
  let told = 0;
  for (let index = 0; index < 50_000; index += 1)
    told += tree.add({ path: 'a', source: '' }).length;
  expect(told).toBe(100);
});
