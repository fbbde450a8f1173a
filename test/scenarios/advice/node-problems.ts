// Problems of drains, and of nodes that take no pods or are lost.
import { expect } from 'vitest';
import { ON_POOL, onNode } from '../profiles.ts';
import type { Stage } from '../scenario.ts';
import { probing, STS, type Problem } from './situation.ts';

const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';

const nodeOf = ({ db }: Stage, ordinal: number) => db.pod(ordinal)?.spec?.nodeName ?? '';

async function cordon({ cluster: { api }, afterwards }: Stage, node: string) {
  afterwards(() => api.kubectl(['uncordon', node]));
  await api.kubectl(['cordon', node]);
}

/** Starts three members under a PDB, of which db-0 cannot be evicted from its cordoned node. */
async function blockDrain(stage: Stage, budget: { minAvailable: number; broken?: number }) {
  const { db, namespace } = stage;
  await db.start(3, { ...STS, container: probing('test ! -e /data/broken') });
  const { minAvailable, broken } = budget;
  await namespace.kubectl(
    'create',
    'pdb',
    'chart',
    '--selector=app=db',
    `--min-available=${minAvailable}`,
  );
  if (broken !== undefined) await db.shell(broken, 'touch /data/broken');
  const healthy = `--for=jsonpath={.status.currentHealthy}=${broken === undefined ? 3 : 2}`;
  await namespace.kubectl('wait', 'pdb/chart', healthy, '--timeout=120s');
  await cordon(stage, nodeOf(stage, 0));
  await expect(namespace.evict('db-0')).rejects.toThrow('disruption budget');
}

/** The user evicts the pod as a drain does, and then ends the maintenance. */
async function finishDrain(stage: Stage) {
  const { cluster, db, namespace } = stage;
  // The other nodes are tainted.
  const [node = ''] = cluster.nodes;
  await namespace.until('the eviction is allowed', async () => {
    return await namespace.evict('db-0').then(
      () => true,
      () => false,
    );
  });
  await namespace.until('the eviction is seen', () => db.stops.includes('db-0'));
  await cluster.api.kubectl(['uncordon', node]);
}

const problems: readonly Problem[] = [
  {
    name: 'drain-member-down',
    reasons: ['BudgetSpent'],
    says: [/db-2/],
    cause: (stage) => blockDrain(stage, { minAvailable: 2, broken: 2 }),
    declines: /after you fix/,
    async next(stage) {
      await stage.db.shell(2, 'rm /data/broken');
      await finishDrain(stage);
    },
  },
  {
    name: 'drain-strict-budget',
    reasons: ['BudgetSpent', 'Cordoned'],
    about: ({ cluster }) => `node/${cluster.nodes[0]}`,
    cause: (stage) => blockDrain(stage, { minAvailable: 3 }),
    declines: /uncordon/,
    next: finishDrain,
    solved: ({ db }) => db.running([0, 1, 2]),
  },
  {
    name: 'cordoned-node',
    reasons: ['Cordoned'],
    about: ({ cluster }) => `node/${cluster.nodes[1]}`,
    async cause(stage) {
      const [, node = ''] = stage.cluster.nodes;
      await cordon(stage, node);
      await stage.db.apply({ ...STS, pod: onNode(node), spec: { replicas: 1 } });
    },
    solved: ({ db }) => db.running([0]),
  },
  {
    name: 'drained-local-volume',
    reasons: ['NoNodeFits'],
    async cause(stage) {
      const { cluster, db, namespace } = stage;
      await db.start(1, { ...STS, claims: { data: { storageClassName: cluster.localClass } } });
      await cordon(stage, nodeOf(stage, 0));
      await namespace.evict('db-0');
    },
    says: [/^ {2}uncordon the node:?$/m],
    async solved({ cluster }) {
      // The other nodes cannot reach the volume, so removing their taints would be of no use.
      const taints = ['get', 'nodes', '-o=jsonpath={..taints[?(@.key=="pool")].key}'];
      expect(await cluster.api.kubectl(taints)).toBe('pool pool pool');
    },
  },
  {
    name: 'tainted-node',
    reasons: ['NoNodeFits'],
    async cause({ cluster: { api, nodes }, db, afterwards }) {
      const [, node = ''] = nodes;
      afterwards(() =>
        api.kubectl(['taint', 'node', '--overwrite', node, 'pool=database:NoSchedule']),
      );
      const pod = { nodeSelector: onNode(node).nodeSelector };
      await db.apply({ ...STS, pod, spec: { replicas: 1 } });
    },
    declines: /after you fix/,
    async solved({ cluster, db }) {
      await db.running([0]);
      const labels = ['get', 'nodes', '-o=jsonpath={..labels.kubernetes\\.io/hostname}'];
      expect(await cluster.api.kubectl(labels)).toBe(cluster.nodes.join(' '));
    },
  },
  {
    name: 'injected-fault',
    reasons: ['BrokenOnPurpose'],
    needsEmbeddedCluster: true,
    async cause(stage) {
      await stage.db.start(1, { ...STS, pod: ON_POOL });
      const node = nodeOf(stage, 0);
      stage.afterwards(() => stage.cluster.api.ordinal(['heal']));
      await stage.cluster.cut(node);
    },
  },
  {
    name: 'lost-node',
    reasons: ['NodeLost'],
    says: [/out-of-service/],
    // On the embedded cluster a node is lost only on purpose, and its volumes stay with it.
    needsRealCluster: true,
    async cause(stage) {
      const { cluster, db, afterwards } = stage;
      await db.start(1, { ...STS, pod: ON_POOL });
      const node = nodeOf(stage, 0);
      afterwards(async () => {
        await cluster.heal(node);
        await cluster.api.kubectl(['taint', 'node', node, `${OUT_OF_SERVICE}-`]);
        await cluster.api.kubectl([
          'wait',
          '--for=condition=Ready',
          '--timeout=120s',
          `node/${node}`,
        ]);
      });
      await cluster.cut(node);
    },
  },
];

export const nodeProblems = problems.map((problem): Problem => ({ ...problem, runsAlone: true }));
