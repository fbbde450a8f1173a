// Follows the production guide's advice for a drain while no controller runs.
import { readFileSync } from 'node:fs';
import { podDisruptionBudgets, pods } from 'ordinalset';
import { expect } from 'vitest';
import type { Scenario } from './scenario.ts';

const GUIDE = new URL('../../docs/guides/production.md', import.meta.url);

/** The arguments of each kubectl command. */
function adviceOfGuide(): string[][] {
  const [, block = ''] =
    /### Removing the leader's PDB.*?```console\n(.*?)```/s.exec(readFileSync(GUIDE, 'utf8')) ?? [];
  return block
    .trim()
    .split('\n')
    .map((line) => line.replaceAll("'", '').split(' ').slice(1));
}

export const missingControllerScenario: Scenario = {
  name: 'missing-controller',
  // The leader has a PDB only while another member runs on another node.
  profiles: ['production'],
  runsAlone: true,
  needsRealCluster: true,
  onlyInFullRun: true,
  async run({ cluster, db, namespace, afterwards }) {
    const inSystem = (...words: string[]) =>
      cluster.api.kubectl([...words, '-n', 'ordinal-system']);
    const scaleController = (replicas: number) =>
      inSystem('scale', 'deployment/ordinal-controller', `--replicas=${replicas}`);
    const untilBudget = (wanted: { desiredHealthy: number; currentHealthy: number }) =>
      namespace.until(`the PDB has ${JSON.stringify(wanted)}`, async () => {
        const { status } = await namespace.client
          .resource(podDisruptionBudgets)
          .get({ namespace: namespace.name, name: db.name });
        return (
          status?.desiredHealthy === wanted.desiredHealthy &&
          status.currentHealthy === wanted.currentHealthy
        );
      });
    const elect = async (ordinal: number) => {
      await namespace.kubectl('label', 'pod', db.podName(ordinal), 'role=primary');
      await namespace.until(
        'the leader is protected',
        () => db.pod(ordinal)?.metadata.labels?.['apps.ordinal.dev/protected-leader'],
      );
      // Kubernetes may not recount the PDB that a pod has left until another of its pods changes.
      await namespace.kubectl(
        'annotate',
        'pod',
        db.podName(2),
        '--overwrite',
        `follows=${ordinal}`,
      );
      await untilBudget({ desiredHealthy: 1, currentHealthy: 2 });
    };
    const evict = (ordinal: number) => {
      const metadata = { namespace: namespace.name, name: db.podName(ordinal) };
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata };
      return namespace.client
        .resource(pods)
        .createSubresource({ ...metadata, subresource: 'eviction' }, eviction);
    };

    const leader = { selector: { matchLabels: { role: 'primary' } } };
    const spec = { minAvailable: 'Majority', leader, hooks: { handOver: { command: ['true'] } } };
    await db.start(3, { kind: 'OrdinalSet', spec });
    await elect(0);
    afterwards(async () => {
      await scaleController(2);
    });
    await scaleController(0);
    await namespace.until(
      'no controller runs',
      async () => !(await inSystem('get', 'pods', '-o', 'name')).includes('ordinal-controller'),
    );
    await expect(evict(0)).rejects.toThrow('disruption budget');

    for (const words of adviceOfGuide()) await namespace.kubectl(...words);
    await untilBudget({ desiredHealthy: 2, currentHealthy: 3 });
    await evict(0);
    await expect(evict(1)).rejects.toThrow('disruption budget');

    await scaleController(2);
    await elect(1);
  },
};
