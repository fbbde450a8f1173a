// A backup and its verification where the storage class and the snapshot classes have `Retain`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { storageClasses } from '../../src/core/api/resources.ts';
import { objectsOf } from '../../src/core/client/manifest-objects.ts';
import { TIMEOUT } from './backups.ts';
import { Api, type Cluster } from './cluster.ts';
import type { Scenario } from './scenario.ts';

/** The real cluster has no group snapshots. */
const snapshotKinds = ({ kind }: Cluster, ending: string) =>
  ['volumesnapshot', ...(kind === 'real' ? [] : ['volumegroupsnapshot'])]
    .map((name) => name + ending)
    .join();

/** A backup uses the default classes, so these are replaced. */
async function setDeletionPolicy(cluster: Cluster, policy: string): Promise<void> {
  const text = await cluster.api.kubectl(['get', snapshotKinds(cluster, 'classes'), '-o', 'json']);
  const changed = text.replaceAll(/("deletionPolicy": )"\w+"/g, `$1"${policy}"`);
  await cluster.api.kubectl(['replace', '--force', '-f', '-'], changed);
}

/** The cluster as a ServiceAccount sees it. */
export async function apiOf(
  { api }: Cluster,
  account: readonly string[],
  file: string,
): Promise<Api> {
  const token = (await api.kubectl(['create', 'token', ...account])).trim();
  const view = await api.kubectl(['config', 'view', '--minify', '--flatten', '-o', 'json']);
  const config = JSON.parse(view) as { users: object[] };
  const users = config.users.map((user) => ({ ...user, user: { token } }));
  writeFileSync(file, JSON.stringify({ ...config, users }));
  return new Api(file);
}

export const retainedCopiesScenario: Scenario = {
  name: 'retained-copies',
  withoutController: true,
  profiles: ['hardened'],
  images: ['node'],
  runsAlone: true,
  async run({ cluster, db, namespace, directory, afterwards }) {
    const { api } = cluster;
    const { name } = namespace;
    const words = ['integration', 'backup', 'pvc/unused', db.word, '--image=unused'];
    const printed = await namespace.ordinal(...words, '--delete-retained');
    const provisioner = await defaultProvisioner(cluster);
    const storageClass = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name },
      provisioner,
      reclaimPolicy: 'Retain',
      volumeBindingMode: 'WaitForFirstConsumer',
    };
    const permissions = objectsOf(printed, 'the schedule').filter(({ kind }) => kind !== 'CronJob');
    const objects = [storageClass, ...permissions];
    /** The names of the objects that refer to the namespace or to its scratch namespace. */
    const namesOf = async (kinds: string) => {
      const list = await api.kubectl(['get', kinds, '-o', 'json']);
      const { items } = JSON.parse(list) as { items: { metadata: { name: string } }[] };
      const own = items.filter((item) => JSON.stringify(item).includes(name));
      return own.map(({ metadata }) => metadata.name).sort();
    };
    afterwards(async () => {
      await setDeletionPolicy(cluster, 'Delete');
      for (const volume of await namesOf('pv')) {
        const patch = '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}';
        await api.kubectl(['patch', 'pv', volume, '-p', patch]);
      }
      const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects });
      await api.kubectl(['delete', '-f', '-', '--wait=false', '--ignore-not-found'], list);
    });
    await api.apply(objects);
    await setDeletionPolicy(cluster, 'Retain');
    await db.start(2, { claims: { data: { storageClassName: name } } });

    // A snapshot of the user's own, with a name like those of a backup.
    const metadata = { name: 'ordinal-backup-pgsql-1' };
    const spec = { source: { persistentVolumeClaimName: 'data-db-0' } };
    const type = { apiVersion: 'snapshot.storage.k8s.io/v1', kind: 'VolumeSnapshot' };
    await namespace.apply([{ ...type, metadata, spec }]);
    const isReady = ['--for=jsonpath={.status.readyToUse}=true', '--timeout=120s'];
    await namespace.kubectl('wait', `volumesnapshot/${metadata.name}`, ...isReady);
    const kinds = `pv,${snapshotKinds(cluster, 'contents')}`;
    const before = await namesOf(kinds);
    expect(before).toHaveLength(3);

    const job = await apiOf(cluster, ['db-backup', '-n', name], join(directory, 'kubeconfig'));
    const about = [join(directory, 'backups'), db.word, '-n', name, ...TIMEOUT];
    const verify = ['--without-isolation', `--new-namespace=${name}-db-verify`];
    await job.ordinal(['backup', ...about]);
    await job.ordinal(['backup', 'verify', ...about, ...verify, '--run=test -s /data/files/id']);
    await namespace.until('no temporary copy is left', async () => {
      return (await namesOf(kinds)).join() === before.join();
    });
    const policy = '{.items[*].spec.persistentVolumeReclaimPolicy} {.items[*].spec.deletionPolicy}';
    const own = before.map((one) => `${one.startsWith('pvc-') ? 'pv' : 'vsc'}/${one}`);
    const policies = await api.kubectl(['get', ...own, '-o', `jsonpath=${policy}`]);
    expect(policies).toBe('Retain Retain Retain');
    await db.expectData([0, 1]);
    await api.kubectl([
      'patch',
      own[2]!,
      '--type=merge',
      '-p',
      '{"spec":{"deletionPolicy":"Delete"}}',
    ]);
  },
};

async function defaultProvisioner({ api }: Cluster): Promise<string | undefined> {
  const { items } = await api.client.resource(storageClasses).list();
  const mark = 'storageclass.kubernetes.io/is-default-class';
  return items.find(({ metadata }) => metadata.annotations?.[mark] === 'true')?.provisioner;
}
