import { beforeEach, expect, it } from 'vitest';
import { bulkTransfer } from './bulk-transfer.ts';

const v8 = {
  flags: [] as string[],
  heapBytes: 0,
  setFlagsFromString: (flag: string) => v8.flags.push(flag),
  getHeapStatistics: () => ({ used_heap_size: v8.heapBytes }),
};

const MIB = new Uint8Array(2 ** 20);

function transferOf(mebibytes: number) {
  const transfer = bulkTransfer(v8);
  for (let count = 0; count < mebibytes; count++) transfer.add(MIB);
  return transfer;
}

beforeEach(() => Object.assign(v8, { flags: [], heapBytes: 16 * 2 ** 20 }));

it('a short transfer sets no V8 flags', () => {
  transferOf(3).end();
  expect(v8.flags).toEqual([]);
});

it("V8's heap growth is raised until the last large transfer has ended", () => {
  const first = transferOf(8);
  const second = transferOf(8);
  first.end();
  first.end();
  expect(v8.flags).toEqual(['--heap-growing-percent=400']);
  second.end();
  expect(v8.flags).toEqual(['--heap-growing-percent=400', '--heap-growing-percent=0']);
});

it('transfers that use another V8 instance do not delay the reset of the heap growth flag', () => {
  const other = bulkTransfer({ ...v8, setFlagsFromString() {} });
  other.add(new Uint8Array(8 * 2 ** 20));
  transferOf(8).end();
  expect(v8.flags).toEqual(['--heap-growing-percent=400', '--heap-growing-percent=0']);
});

it('a large transfer sets no fixed heap growth if the heap is already large', () => {
  v8.heapBytes = 2 ** 30;
  transferOf(8).end();
  expect(v8.flags).toEqual(['--heap-growing-percent=0']);
});
