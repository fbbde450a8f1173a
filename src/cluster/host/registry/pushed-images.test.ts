import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { PushedImages } from './pushed-images.ts';

async function uploadWith(limits: { blobBytes: number; reserveBytes: number }) {
  const images = mkdtempSync(join(tmpdir(), 'ordinal-pushed-'));
  onTestFinished(() => rmSync(images, { recursive: true }));
  const pushed = new PushedImages({ images }, limits);
  const id = await pushed.beginUpload();
  return {
    send: (bytes: number) => pushed.append(id, Readable.from([Buffer.alloc(bytes)])),
    size: () => pushed.uploadSize(id),
  };
}

test('a layer that outgrows the limit in several requests is refused and deleted', async () => {
  const { send, size } = await uploadWith({ blobBytes: 1024, reserveBytes: 0 });
  await send(1024);
  await expect(send(1)).rejects.toThrow('must not be larger than 1Ki');
  expect(await size()).toBeUndefined();
});

test('an upload is refused before it fills the disk', async () => {
  const { send } = await uploadWith({ blobBytes: 1024, reserveBytes: 2 ** 60 });
  await expect(send(1)).rejects.toThrow('would leave less than');
});
