import { expect, test } from 'vitest';
import { ManualClock } from '../../../../core/base/manual-clock.ts';
import type { Shell } from '../../../../core/volume-copy/helper-job.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { HelperKeys } from './helper-keys.ts';
import { helperRestic } from './helper-restic.ts';

const MINUTE_MS = 60_000;

/** Keys last an hour. Each run of restic takes the next duration, and fails if they end first. */
function stage({ isRenewable = true, minutes = [] as number[] }) {
  const clock = new ManualClock();
  let count = 0;
  const issue = () => ({
    AWS_SESSION_TOKEN: `token-${++count}`,
    AWS_CREDENTIAL_EXPIRATION: new Date(clock.now() + 60 * MINUTE_MS).toISOString(),
  });
  const first = issue();
  const keys = new HelperKeys(first, async () => (isRenewable ? issue() : first), clock);
  const used: string[] = [];
  const exec: Shell['exec'] = async (_script, streams) => {
    used.push(/token-\d/.exec(streams?.stdin as string)![0]);
    clock.advance(minutes.shift()! * MINUTE_MS);
    return { exitCode: keys.remainingMs > 0 ? 0 : 124, stdout: Buffer.of(), stderr: Buffer.of() };
  };
  return { keys, used, restic: helperRestic({ exec }, keys, operationContextOf({})) };
}

test('credentials are renewed between restic runs, and a restore continues after they expire', async () => {
  const { restic, used } = stage({ minutes: [1, 20, 60, 5] });
  for (const verb of ['stats', 'dump', 'restore']) expect((await restic([verb])).exitCode).toBe(0);
  expect(used).toEqual(['token-1', 'token-1', 'token-2', 'token-3']);
});

test('credentials that cannot be renewed are refused if they would expire during the operation', async () => {
  const { restic, keys } = stage({ isRenewable: false, minutes: [25] });
  await restic(['dump']);
  await keys.require(30 * MINUTE_MS);
  await expect(keys.require(50 * MINUTE_MS)).rejects.toThrow('expire in 35m');
});

test('restic dump fails, and is not retried, if the credentials expire while it runs', async () => {
  await expect(stage({ minutes: [60] }).restic(['dump'])).rejects.toThrow('have expired');
});

test('an expired Azure shared access signature is refused', async () => {
  const variables = { AZURE_ACCOUNT_SAS: '?sv=1&se=2020-01-01T00%3A00%3A00Z' };
  await expect(new HelperKeys(variables, async () => variables).require()).rejects.toThrow(
    'have expired',
  );
});
