// One schedule for all namespaces, with only the printed permissions, and the way back from it.
import { expect } from 'vitest';
import { budget } from './audit.ts';
import { TIMEOUT } from './backups.ts';
import { applySchedule } from './printed-schedule.ts';
import type { Scenario } from './scenario.ts';
import { TestSet } from './test-set.ts';

export const clusterScheduleScenario: Scenario = {
  name: 'cluster-schedule',
  usesRestic: true,
  needsRealCluster: true,
  withoutController: true,
  runsAlone: true,
  profiles: ['hardened'],
  images: ['controller'],
  timeoutMs: 1_800_000,
  async run(stage) {
    const { cluster, db, namespace, location } = stage;
    const { api } = cluster;
    const unprotected = async () => {
      const { stdout } = await api.tryOrdinal(['audit', '--all-namespaces', '--output=json']);
      const { findings } = JSON.parse(stdout) as { findings: { rule: string }[] };
      return JSON.stringify(findings.filter(({ rule }) => rule === 'no-backup'));
    };
    const { home, run, remove } = await applySchedule(stage, ['--pod-security=restricted']);
    try {
      // Both are younger than the schedule. The second has no snapshots, and may not be stopped.
      await db.start(1);
      const other = new TestSet(await stage.otherNamespace());
      await other.namespace.apply([budget(0)]);
      await other.start(1, { claims: { data: { storageClassName: cluster.localClass } } });
      expect(await run('backup')).toMatch(
        /^\/1 .*trying PVC \S+-other\/data-db-0 again.*is partial/s,
      );
      const open = await unprotected();
      expect(open).toContain(other.namespace.name);
      expect(open).not.toContain(`${namespace.name}"`);

      await other.namespace.kubectl('delete', 'pdb', '--all');
      expect(await run('backup')).toMatch(/^1\/ /);
      expect([db.stops, other.stops]).toEqual([[], ['db-0']]);
      expect(await unprotected()).not.toContain(namespace.name);
      for (const testNamespace of [namespace, other.namespace])
        expect(await run('backup-verify')).toMatch(
          new RegExp(`^1/ .*namespace ${testNamespace.name}\n.*verified `, 's'),
        );
      for (const check of ['age', 'verified'])
        expect(await run(`backup-${check}`)).toMatch(/^1\/ /);
      expect(await run('backup-prune')).toMatch(
        /^1\/ .*-other: share \d+\/30 of the data is intact/s,
      );

      await api.kubectl([
        'delete',
        'namespace',
        namespace.name,
        other.namespace.name,
        home,
        '--timeout=300s',
      ]);
      await api.ordinal(['restore', location, ...TIMEOUT]);
      for (const set of [db, other]) {
        await set.running([0]);
        await set.expectData([0]);
      }
      expect(await api.kubectl(['get', 'secrets', '-n', home, '-o=name'])).toBe('');
    } finally {
      await remove();
    }
  },
};
