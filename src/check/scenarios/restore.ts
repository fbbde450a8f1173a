// The scenario `restore` backs up the cluster, deletes the application with its PVCs, and restores
// the backup.
import { join } from 'node:path';
import { namespaceOf } from '../../api/meta/object.ts';
import { ignoring, isNotFound } from '../../api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../api/resources.ts';
import { backup } from '../../backup/backup.ts';
import { restore } from '../../backup/restore.ts';
import { errorMessage } from '../../base/errors.ts';
import { APPLICATION_KINDS, GRACE_MS_MAX } from '../application.ts';
import { objectName, Skipped, type Trial } from '../trial.ts';

export async function backUpAndRestore(trial: Trial): Promise<void> {
  const { cluster } = trial.application;
  const { signal, environment } = trial.setting.options;
  const open = { ...cluster, namespace: 'default' };
  const place = join(cluster.folder, 'backup');
  const warnings: string[] = [];
  const work = { signal, environment, warn: (message: string) => void warnings.push(message) };

  // Later writes would rightly be missing from the backup.
  await trial.setting.clients?.stop();
  trial.step('back up the cluster');
  const { leftOut } = await backup(open, { ...work, to: place }).catch((error: unknown) => {
    signal.throwIfAborted();
    throw new Skipped(`the backup failed: ${errorMessage(error)}`);
  });
  // That is a limit of the machine or of the backup, and not a fault of the application.
  const [gap] = leftOut;
  if (gap)
    throw new Skipped(`the backup lacks ${gap.what}: ${gap.reason.replace(/ \(use --.*/, '')}`);
  trial.step('delete the application and its PVCs');
  await deleteApplication(trial);
  trial.step('restore the backup');
  warnings.length = 0;
  await restore(open, { ...work, from: place }).catch((error: unknown) => {
    signal.throwIfAborted();
    const evidence = [errorMessage(error), ...warnings];
    return trial.stop({ reason: 'restore-failed', message: 'The restore failed.', evidence });
  });
  await trial.untilReady('the restore');
}

async function deleteApplication(trial: Trial): Promise<void> {
  const { application, client } = trial;
  const { sets } = await application.read();
  const namespaces = new Set(sets.map(namespaceOf));
  const limitMs = trial.setting.timeoutMs + GRACE_MS_MAX;
  const mustEnd = async (what: string, isGone: () => Promise<boolean>) => {
    if (!(await trial.until(isGone, limitMs))) throw new Skipped(`${what} could not be deleted`);
  };
  // An operator must still be running to remove its finalizers.
  for (const set of sets) {
    const { path } = (await application.ownerOf(set)) ?? {};
    if (path === undefined) continue;
    await client.transport.request({ method: 'DELETE', path }).catch(ignoring(isNotFound));
    await mustEnd(path, async () => (await application.ownerOf(set)) === undefined);
  }
  for (const kind of APPLICATION_KINDS) {
    const list = async () =>
      (await application.list(kind)).filter(
        (object) =>
          namespaces.has(namespaceOf(object)) && object.metadata.name !== 'kube-root-ca.crt',
      );
    for (const object of await list()) {
      await client
        .resource(kind)
        .delete(objectName(object), { propagationPolicy: 'Background' })
        .catch(ignoring(isNotFound));
    }
    // PVCs outlast their pods, so the kinds after them have no pod left that could write them.
    if (kind.kind === persistentVolumeClaims.kind) {
      await mustEnd('the PVCs', async () => (await list()).length === 0);
    }
  }
}
