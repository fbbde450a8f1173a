import { expect, it, onTestFinished } from 'vitest';
import { endpointOf, s3Client } from './s3-client.ts';
import { startS3Server } from '../../testing/s3-server.ts';
import { s3Settings } from './s3-settings.ts';

it.each([
  ['backups', 'eu-central-1', 'https://backups.s3.eu-central-1.amazonaws.com'],
  ['my.backups', 'eu-central-1', 'https://s3.eu-central-1.amazonaws.com/my.backups'],
  ['Old_Backups', 'us-east-1', 'https://s3.us-east-1.amazonaws.com/Old_Backups'],
  ['backups', 'cn-north-1', 'https://backups.s3.cn-north-1.amazonaws.com.cn'],
])('the bucket %s in %s is at %s', (bucket, region, address) => {
  expect(endpointOf(bucket, { region })).toBe(address);
});

it('an upload has a checksum, and is tried again when the line was too slow', async () => {
  const server = await startS3Server('protected');
  onTestFinished(() => server.stop());
  server.timeouts = 1;
  const client = s3Client('protected', await s3Settings(server.environment));
  await client.put('a/b', Buffer.from('content'));
  expect(await client.get('a/b', 7)).toEqual(Buffer.from('content'));
  expect(server.timeouts).toBe(0);
  await expect(client.get('a/b', 6)).rejects.toThrow('larger than the limit');
});
