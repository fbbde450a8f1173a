import { expect, test } from 'vitest';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { silentLogger } from '../../core/base/logger.ts';
import { ImageGarbage } from './image-garbage.ts';

test('a full disk: events of the node name the images that went, and those that could not', async () => {
  const told: string[] = [];
  const made = { wantedBytes: 100, freedBytes: 40, names: ['a:1', 'b:1'], kept: ['mine:1'] };
  const garbage = new ImageGarbage({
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
