import { expect, it } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import type { ExecCommand } from '../../../core/client/exec.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { operationContextOf } from '../../../core/volume-copy/operation-context.ts';
import { awaitRecoveries } from './observe-copy.ts';
import { STILL_RECOVERING } from './plan/recovery-wait.ts';

const containers = [{ name: 'db', image: 'postgres:17' }];
const POD = { metadata: { name: 'db-0' }, spec: { containers } } as Pod;

async function waitThatBreaksAfter(output: string) {
  const exec = async ({ onStdout }: ExecCommand) => {
    await onStdout?.(Buffer.from(output));
    throw new Error('the connection broke');
  };
  const warnings: string[] = [];
  const work = operationContextOf({ warn: (text) => void warnings.push(text) });
  const recoveries = await awaitRecoveries({ exec } as unknown as OpenCluster, [POD], work);
  return { recoveries, warnings };
}

it('warns if it could not look at the recovery', async () => {
  expect(await waitThatBreaksAfter('')).toEqual({
    recoveries: [],
    warnings: [expect.stringMatching(/not checked that PostgreSQL in db-0 .*connection broke/)],
  });
});

it('doubts a recovery whose end it has not seen', async () => {
  const { recoveries } = await waitThatBreaksAfter(STILL_RECOVERING);
  expect(recoveries).toEqual([{ doubt: expect.stringContaining('had not finished') }]);
});
