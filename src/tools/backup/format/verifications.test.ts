import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { OrdinalError } from '../../../core/base/errors.ts';
import { operationContextOf } from '../../../core/volume-copy/operation-context.ts';
import { openLocation } from '../storage/open-location.ts';
import { startS3Server } from '../testing/s3-server.ts';
import {
  commandFailureOf,
  readVerifications,
  storeFailure,
  storeSuccess,
} from './verifications.ts';

const backup = '20261220T010000.000Z-shop.web';
const failed = new OrdinalError('ORD_VERIFY', 'the command failed');
let subject: Parameters<typeof storeSuccess>[0];
let refuseWrites: () => void;

beforeEach(async () => {
  const server = await startS3Server('bucket');
  onTestFinished(() => server.stop());
  const { place } = await openLocation('s3://bucket', server.environment);
  subject = { place, backup, scope: 'shop.web' };
  refuseWrites = () => {
    server.refuse = ({ method }) =>
      method === 'PUT' ? [403, '<Code>AccessDenied</Code>'] : undefined;
  };
});

it('a verification result replaces only the earlier result for the same set', async () => {
  expect(await storeFailure(subject, 'no rows', failed)).toBe(failed);
  await storeFailure({ ...subject, scope: 'shop.db' }, 'no rows', failed);
  await storeSuccess(subject, operationContextOf({}));
  const stored = await readVerifications(subject.place, backup);
  expect(stored.map(({ scope, failure }) => [scope, failure])).toEqual([
    ['shop.db', 'no rows'],
    ['shop.web', undefined],
  ]);
});

it('a failed verification that cannot be stored is reported with the cause, the consequence and a workaround', async () => {
  await storeSuccess(subject, operationContextOf({}));
  refuseWrites();
  const { code, message, action } = await storeFailure(subject, 'no rows', failed);
  expect(code).toBe('ORD_VERIFY');
  expect(message).toMatch(/^the command failed\. .*AccessDenied.* a restore may pick it$/);
  expect(action).toContain(`delete the backup ${backup}`);
});

it('a backup stays marked as failed if a later result cannot be stored', async () => {
  await storeFailure(subject, 'no rows', failed);
  refuseWrites();
  expect(await storeFailure(subject, 'no rows', failed)).toBe(failed);
  const warn = vi.fn<(message: string) => void>();
  await storeSuccess(subject, operationContextOf({ warn }));
  expect(warn.mock.calls).toEqual([[expect.stringContaining('it still counts as failed')]]);
});

it('a failed namespace verification also marks the affected set as failed, until the namespace passes', async () => {
  const whole = { ...subject, scope: 'shop.namespace.shop' };
  const failedScopes = async () =>
    (await readVerifications(subject.place, backup)).flatMap((verification) =>
      verification.failure ? verification.scope : [],
    );
  await storeFailure({ ...whole, affected: ['shop.db', whole.scope] }, 'it crashed', failed);
  expect(await failedScopes()).toEqual(['shop.db', whole.scope]);
  await storeSuccess(whole, operationContextOf({}));
  expect(await failedScopes()).toEqual([]);
});

it('a timeout that an earlier release has stored is neither a failure nor a pass', async () => {
  const entry = { scope: 'shop.web', time: '', failure: 'the members did not become ready' };
  await subject.place.amend(backup, 'verification.json', Buffer.from(JSON.stringify([entry])));
  expect(await readVerifications(subject.place, backup)).toEqual([]);
});

it('commandFailureOf() finds a stored failure of the verification command, for the namespace and the affected set', async () => {
  const whole = { ...subject, scope: 'shop.namespace.shop' };
  await storeFailure(subject, 'it crashed', failed);
  expect(await commandFailureOf(subject)).toBeUndefined();
  const reason = 'the command failed in db-0';
  await storeFailure({ ...whole, affected: ['shop.db'] }, reason, failed);
  expect(await commandFailureOf(whole)).toEqual({ reason, affected: ['shop.db', whole.scope] });
  expect(await commandFailureOf({ ...whole, scope: 'shop.db' })).toMatchObject({ reason });
  expect(await commandFailureOf(subject)).toBeUndefined();
});

it.for([
  ['[{"scope":"shop.web","ti', []],
  ['', []],
  ['{}', []],
  ['[null, {"scope":"a","time":"1"}, {"scope":"b","time":"1","failure":"no rows"}]', ['b']],
] as const)('the damaged record %j is reported, and counts for no pass', async ([text, scopes]) => {
  const onDamage = vi.fn<() => void>();
  await subject.place.amend(backup, 'verification.json', Buffer.from(text));
  const found = await readVerifications(subject.place, backup, onDamage);
  expect(found.map(({ scope }) => scope)).toEqual(scopes);
  await storeSuccess(subject, operationContextOf({}));
  await readVerifications(subject.place, backup, onDamage);
  expect(onDamage).toHaveBeenCalledOnce();
});
