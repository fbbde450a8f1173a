import { expect, it } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import type { ExecCommand } from '../../../core/client/exec.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { operationContextOf } from '../../../core/volume-copy/operation-context.ts';
import { NO_SERVER_FOUND, STILL_RECOVERING } from '../../databases/recovery-wait.ts';
import { awaitRecoveries } from './observe-copy.ts';

const containers = [{ name: 'db', image: 'postgres:17' }];
const POD = { metadata: { name: 'db-0' }, spec: { containers } } as Pod;

async function waitThatPrints(output: string, { breaks = false } = {}) {
  const exec = async ({ onStdout }: ExecCommand) => {
    await onStdout?.(Buffer.from(output));
    if (breaks) throw new Error('the connection broke');
    return { exitCode: 0, stderr: Buffer.alloc(0) };
  };
  const caveats: string[] = [];
  const copy = { pods: [POD], onCaveat: (clause: string) => void caveats.push(clause) };
  const work = operationContextOf({ warn: () => {} });
  const recoveries = await awaitRecoveries({ exec } as unknown as OpenCluster, copy, work);
  return { recoveries, caveats };
}

it('says nothing of a server that has recovered', async () => {
  expect(await waitThatPrints('')).toEqual({ recoveries: [], caveats: [] });
});

it('says so if it could not look at the recovery', async () => {
  expect(await waitThatPrints('', { breaks: true })).toEqual({
    recoveries: [],
    caveats: [expect.stringMatching(/not checked that PostgreSQL in db-0 .*connection broke/)],
  });
});

it('says so if it has not found the files of the server', async () => {
  expect(await waitThatPrints(NO_SERVER_FOUND)).toEqual({
    recoveries: [],
    caveats: [expect.stringMatching(/not checked that PostgreSQL in db-0 .*postmaster.pid/)],
  });
});

it('doubts a recovery whose end it has not seen', async () => {
  const { recoveries } = await waitThatPrints(STILL_RECOVERING, { breaks: true });
  expect(recoveries).toEqual([{ doubt: expect.stringContaining('had not finished') }]);
});
