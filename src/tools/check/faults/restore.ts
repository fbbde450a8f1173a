// The fault `restore` backs up the cluster, deletes the application with its PVCs, and restores the
// backup.
import { join } from 'node:path';
import { namespacedName, namespaceOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { type Warn, warningLine } from '../../../core/base/pure/warning.ts';
import { deleteClaim } from '../../../core/volume-guard/guard.ts';
import { backup } from '../../backup/create/backup.ts';
import { restore } from '../../backup/restore/restore.ts';
import { APPLICATION_KINDS } from '../observe/application.ts';
import { runsPlainProcesses } from '../observe/node-runtime.ts';
import { GRACE_MS_MAX } from '../observe/until-ready.ts';
import type { Run } from '../run/run.ts';
import type { Fault } from './fault.ts';
import { skipForMissingSandbox } from './machine-limits.ts';

export const backUpAndRestore: Fault = async (run, { begin }) => {
  const { cluster } = run.application;
  const { signal, environment } = run.setting.options;
  const open = { ...cluster, namespace: 'default' };
  const place = join(cluster.folder, 'backup');
  const warnings: string[] = [];
  const warn: Warn = (...warning) => void warnings.push(warningLine(...warning));
  const work = { signal, environment, warn };
  // Without the sandbox, a helper pod cannot read a volume.
  const isMachineLimit = await runsPlainProcesses(run.client);
  const incomplete = async (problem: string) =>
    isMachineLimit ? await skipForMissingSandbox(run, problem) : new Error(problem);

  run.record({ kind: 'writes-stopped', cause: 'later writes would be missing from the backup' });
  await Promise.all(run.setting.workloads.map((workload) => workload.stop()));
  begin('back up the cluster', 'the restore');
  const { leftOut } = await backup(open, { ...work, to: place }).catch(async (error: unknown) => {
    signal.throwIfAborted();
    throw await incomplete(`the backup failed: ${errorMessage(error)}`);
  });
  const [gap] = leftOut;
  if (gap)
    throw await incomplete(
      `the backup lacks ${gap.what}: ${gap.reason.replace(/ \(use --.*/, '')}`,
    );
  run.step('delete the application and its PVCs');
  await deleteApplication(run);
  run.step('restore the backup');
  warnings.length = 0;
  await restore(open, { ...work, from: place }).catch((error: unknown) => {
    signal.throwIfAborted();
    const evidence = [errorMessage(error), ...warnings];
    throw run.refusal({ reason: 'restore-failed', message: 'The restore failed.', evidence });
  });
  return undefined;
};

async function deleteApplication(run: Run): Promise<void> {
  const { application, client } = run;
  const { groups } = await application.read();
  const namespaces = new Set(groups.map(({ namespace }) => namespace));
  const limitMs = run.setting.timeoutMs + GRACE_MS_MAX;
  // An operator must still be running to remove its finalizers.
  for (const group of groups) {
    const { path } = (await application.ownerOf(group)) ?? {};
    if (path === undefined) continue;
    await client.transport.request({ method: 'DELETE', path }).catch(ignoring(isNotFound));
    await run.confirm(
      `${path} could not be deleted`,
      async () => (await application.ownerOf(group)) === undefined,
      limitMs,
    );
  }
  for (const kind of APPLICATION_KINDS) {
    const list = async () =>
      (await application.list(kind)).filter(
        (object) =>
          namespaces.has(namespaceOf(object)) && object.metadata.name !== 'kube-root-ca.crt',
      );
    for (const object of await list()) {
      if (kind.kind === persistentVolumeClaims.kind) {
        await deleteClaim(client, object, {
          reason: { is: 'stored', at: 'the backup of the check' },
        });
        continue;
      }
      await client
        .resource(kind)
        .delete(namespacedName(object), { propagationPolicy: 'Background' })
        .catch(ignoring(isNotFound));
    }
    // A PVC is removed only after its pods, so once the PVCs are gone, no pod can recreate objects
    // of the remaining kinds.
    if (kind.kind === persistentVolumeClaims.kind) {
      await run.confirm(
        'the PVCs could not be deleted',
        async () => (await list()).length === 0,
        limitMs,
      );
    }
  }
}
