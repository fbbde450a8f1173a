import { expect, test } from 'vitest';
import { parseLocation, volumeRepository } from './location.ts';

const NAME = '20261221T023000.000Z-shop.web';

test.each([
  ['s3:https://host:9000/bucket/prod/', 's3:https://host:9000/bucket/prod/volumes-shop'],
  ['s3:s3.amazonaws.com/bucket', 's3:s3.amazonaws.com/bucket/volumes-shop'],
  ['azure:container:/', 'azure:container:/volumes-shop'],
  ['gs:bucket:/prod', 'gs:bucket:/prod/volumes-shop'],
  ['b2:bucket', 'b2:bucket:volumes-shop'],
  ['rest:https://host/prod', 'rest:https://host/prod/volumes-shop'],
])('the restic location %s maps each namespace to its own repository', (address, repository) => {
  const { base } = parseLocation(`restic:${address}`);
  expect(volumeRepository(base, 'shop')).toBe(repository);
  expect(parseLocation(`restic:${address.replace(/\/$/, '')}/${NAME}/`)).toEqual({
    base,
    backup: NAME,
  });
});

test.each([
  '',
  '/srv/restic',
  'sftp:me@host:/x',
  'rclone:remote:x',
  's3:https://host',
  's3://bucket/x',
  's3:host/bucket/*',
])('helper pods cannot use "%s"', (address) =>
  expect(() => parseLocation(`restic:${address}`)).toThrow('not a remote restic'),
);

test.each(['hunter2', 'hunter/2', '12/ab'])(
  'a location that contains the password %s is refused without printing it',
  (word) => {
    expect(() => parseLocation(`restic:rest:https://me:${word}@host/`)).toThrow(
      /^the restic location contains credentials$/,
    );
  },
);
