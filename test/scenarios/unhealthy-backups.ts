// Backups of a set with an unready member, and of a cluster in which one namespace has failed.
import { expect } from 'vitest';
import { TIMEOUT } from './backups.ts';
import type { Scenario } from './scenario.ts';
import { SLEEP, TestSet } from './test-set.ts';

const unreadyMember: Scenario = {
  name: 'unready-member',
  onlyInFullRun: true,
  withoutController: true,
  profiles: ['hardened'],
  images: ['node'],
  changing: /^busy$/,
  async run({ cluster, namespace, db, location }) {
    const readinessProbe = {
      exec: { command: ['test', '!', '-e', '/data/bad'] },
      periodSeconds: 2,
      timeoutSeconds: 10,
    };
    await db.start(2, {
      container: {
        readinessProbe,
        command: ['sh', '-c', `[ ! -e /data/bad ] || exit 1; ${SLEEP}`],
      },
    });
    await db.shell(1, 'touch /data/bad');
    await namespace.deletePod('db-1');
    const healthy = db.identities([0]);
    const backup = () =>
      cluster.api.tryOrdinal([
        'backup',
        location,
        `namespace/${namespace.name}`,
        '--without-snapshots',
        ...TIMEOUT,
      ]);
    const stored = async () =>
      (await namespace.ordinal('backup', 'files', location)).match(/data-db-\d(?=\/files\/rows)/g);

    expect(await backup()).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/stopped pod \S+\/db-1 for [\d.]+ s/),
    });
    expect(await stored()).toEqual(['data-db-0', 'data-db-1']);

    await db.shell(0, 'while sleep 0.3; do date >/data/busy; done </dev/null >/dev/null 2>&1 &');
    expect(await backup()).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('db-0 cannot be stopped until db-1 is ready'),
    });
    expect(await stored()).toEqual(['data-db-1']);
    expect(db.identities([0])).toEqual(healthy);
  },
};

const failedNamespace: Scenario = {
  name: 'failed-namespace',
  runsAlone: true,
  withoutController: true,
  profiles: ['hardened'],
  images: ['node'],
  async run({ cluster: { api }, namespace, db, location, otherNamespace }) {
    const other = new TestSet(await otherNamespace());
    const names = [namespace.name, other.namespace.name];
    await Promise.all([db.start(1), other.start(1)]);
    const night = () => api.ordinal(['backup', location, '-A', ...TIMEOUT]);
    await night();
    const monday = other.copyIn(other.namespace);
    for (const set of [db, other]) await set.writeData([0]);
    await night();
    const verifying = api.ordinal([
      'backup',
      'verify',
      location,
      `namespace/${names[1]}`,
      '--run=false',
      '--without-isolation',
      ...TIMEOUT,
    ]);
    await expect(verifying).rejects.toThrow('failed its verification');
    expect(await api.ordinal(['backup', 'list', location])).toMatch(/-other +failed/);

    await api.kubectl(['delete', 'namespace', ...names, '--timeout=300s']);
    expect(await api.ordinal(['restore', location, ...TIMEOUT])).toContain('some namespaces from');
    for (const set of [db, monday]) {
      await set.running([0]);
      await set.expectData([0]);
    }
  },
};

export const unhealthyBackupScenarios = [unreadyMember, failedNamespace];
