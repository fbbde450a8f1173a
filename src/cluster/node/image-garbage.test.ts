import { expect, test } from 'vitest';
import { silentLogger } from '../../core/base/logger.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { ImageGarbageCollector } from './image-garbage.ts';

test('under disk pressure, node events name the images that were removed and those that had to be kept', async () => {
  const told: string[] = [];
  const made = { wantedBytes: 100, freedBytes: 40, names: ['a:1', 'b:1'], kept: ['mine:1'] };
  const garbage = new ImageGarbageCollector({
    service: { makeRoom: async () => made },
    nodeName: 'n',
    events: { event: (_, type, { reason, message }) => told.push(`${type} ${reason} ${message}`) },
    clock: new ManualClock(),
    logger: silentLogger,
  });
  await garbage.makeRoom();
  expect(told).toEqual([
    expect.stringMatching(/^Normal ImagesRemoved .* were removed .*: a:1, b:1\.$/),
    expect.stringMatching(
      /^Warning FreeDiskSpaceFailed .* were loaded and cannot be pulled again: mine:1\./,
    ),
  ]);
});
