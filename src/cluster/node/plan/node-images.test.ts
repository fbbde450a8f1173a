// The images in a node's status, and when they are garbage collected.
import { expect, test } from 'vitest';
import { bytesToFree, nodeImages } from './node-images.ts';

const image = (name: string, sizeBytes: number) => ({
  references: [`${name}:1`],
  repoDigests: [`${name}@sha256:0`],
  sizeBytes,
});

test('the node status lists the 50 largest images with digest and tag, largest first', () => {
  const many = Array.from({ length: 60 }, (_, index) => image(`i${index}`, index));
  const listed = nodeImages(many);
  expect(listed).toHaveLength(50);
  expect(listed[0]).toEqual({ names: ['i59@sha256:0', 'i59:1'], sizeBytes: 59 });
  expect(listed.at(-1)?.sizeBytes).toBe(10);
});

test('the node status omits an image without a name, and lists at most five names', () => {
  const names = Array.from({ length: 9 }, (_, index) => `a:${index}`);
  expect(
    nodeImages([
      { references: [], repoDigests: [], sizeBytes: 1 },
      { references: names, repoDigests: [], sizeBytes: 1 },
    ]),
  ).toEqual([{ names: names.slice(0, 5), sizeBytes: 1 }]);
});

test.each([
  { availableBytes: 160, free: 0 },
  { availableBytes: 150, free: 50 },
  { availableBytes: 0, free: 200 },
])(
  'with $availableBytes of 1000 bytes available, $free must be freed',
  ({ availableBytes, free }) => {
    expect(bytesToFree({ capacityBytes: 1000, availableBytes })).toBe(free);
  },
);

test('a file system that reports no size does not count as full', () => {
  expect(bytesToFree({ capacityBytes: 0, availableBytes: 0 })).toBe(0);
});
