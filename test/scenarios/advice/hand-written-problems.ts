// Problems of PersistentVolumes that no provisioner has created.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Scenario, Stage } from '../scenario.ts';
import { headlessService } from '../test-set.ts';
import { STS, type Problem } from './situation.ts';
import { askWhy, runOrdinal, saveManifest } from './user.ts';
import { createClass } from './volume-problems.ts';

interface Disk {
  readonly folder?: string;
  readonly node?: string | undefined;
  readonly spec?: object;
}

/** Its class and its label `of` are the name of the namespace. It has the file `/data/origin`. */
function createDisk({ cluster, namespace, directory }: Stage, suffix: string, disk: Disk = {}) {
  const path = join(directory, disk.folder ?? suffix);
  mkdirSync(path, { recursive: true });
  writeFileSync(join(path, 'origin'), suffix);
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [disk.node] }];
  const place = disk.node
    ? { local: { path }, nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } }
    : { hostPath: { path, type: 'DirectoryOrCreate' } };
  const size = { accessModes: ['ReadWriteOnce'], capacity: { storage: '32Mi' } };
  const metadata = { name: `${namespace.name}-${suffix}`, labels: { of: namespace.name } };
  const spec = { storageClassName: namespace.name, ...size, ...place, ...disk.spec };
  return cluster.api.apply([{ apiVersion: 'v1', kind: 'PersistentVolume', metadata, spec }]);
}

async function useClassOfDisks(stage: Stage, replicas: number) {
  const volumeBindingMode = 'WaitForFirstConsumer';
  await createClass(stage, { provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode });
  return {
    ...STS,
    claims: { data: { storageClassName: stage.namespace.name } },
    spec: { replicas },
  };
}

const selectorOf = ({ namespace }: Stage) => ({ matchLabels: { of: namespace.name } });

const selectors = (['StatefulSet', 'OrdinalSet'] as const).flatMap((kind): Problem[] => {
  const problem = {
    reasons: ['SelectorNotProvisioned'],
    says: [/-files has the class ""/, /set storageClassName: ""/, /remove the selector/],
    // The row would otherwise take the volume of another.
    runsAlone: true,
    async cause(stage: Stage) {
      await createDisk(stage, 'files', { spec: { storageClassName: '' } });
      stage.afterwards(() =>
        stage.cluster.api.kubectl([
          'delete',
          'pv',
          `${stage.namespace.name}-files`,
          '--wait=false',
        ]),
      );
      const claims = { data: { selector: selectorOf(stage) } };
      await stage.db.apply({ kind, claims, spec: { replicas: 1 } });
    },
  };
  const hasVolume = (name: RegExp) => async (stage: Stage) => {
    await stage.db.running([0]);
    expect(stage.namespace.claim('data-db-0')?.spec?.volumeName).toMatch(name);
  };
  return [
    {
      ...problem,
      name: `selector-${kind.toLowerCase()}`,
      async byHand(stage) {
        const data = { selector: selectorOf(stage), storageClassName: '' };
        saveManifest(stage, { claims: { data } });
      },
      solved: hasVolume(/-files$/),
    },
    {
      ...problem,
      name: `selector-removed-${kind.toLowerCase()}`,
      manifest: { claims: { data: {} } },
      solved: hasVolume(/^pvc-/),
    },
  ];
});

export const handWrittenProblems: readonly Problem[] = [
  ...selectors,
  {
    name: 'too-few-volumes',
    reasons: ['NoVolume'],
    says: [/matches PVC data-db-\d.*-small has only 1Mi/, /^(?![^]*( a node|taint))/],
    async cause(stage) {
      await createDisk(stage, 'first');
      await createDisk(stage, 'small', { spec: { capacity: { storage: '1Mi' } } });
      await stage.db.apply(await useClassOfDisks(stage, 2));
    },
    byHand: (stage) => createDisk(stage, 'second'),
    solved: ({ db }) => db.running([0, 1]),
  },
  {
    name: 'volume-of-unknown-node',
    reasons: ['NoNodeFits'],
    says: [
      /-far has a nodeAffinity that matches no node \(kind-worker\)/,
      /^ {2}create a PersistentVolume[^;]*$/m,
    ],
    async cause(stage) {
      await createDisk(stage, 'far', { node: 'kind-worker' });
      await stage.db.apply(await useClassOfDisks(stage, 1));
    },
    async byHand(stage) {
      const { text } = await askWhy(stage, stage.db.word);
      await createDisk(stage, 'near', { node: /whose nodeAffinity matches (\S+)/.exec(text)?.[1] });
    },
    solved: ({ db }) => db.running([0]),
  },
];

/** `hostPath` volumes may share a folder. That is a warning, and the rows above are reasons. */
export const sharedFolder: Scenario = {
  name: 'shared-folder',
  needsEmbeddedCluster: true,
  async run(stage) {
    const { cluster, db, namespace } = stage;
    const [first, second] = cluster.nodes;
    await namespace.apply([headlessService('db')]);
    const spec = { local: undefined, hostPath: { path: join(stage.directory, 'disk') } };
    await createDisk(stage, 'a', { folder: 'disk', node: first, spec });
    await createDisk(stage, 'b', { folder: 'disk', node: second, spec });
    const pod = { tolerations: [{ operator: 'Exists' }] };
    const file = saveManifest(stage, { ...(await useClassOfDisks(stage, 2)), pod });
    const warning = /warning: .*-a on .* and .*-b on .* are the same folder .* extraMounts/;
    const applied = await runOrdinal(stage, 'apply', '-f', file, '--wait');
    expect(applied.code, applied.stderr).toBe(0);
    expect(applied.stdout).toMatch(warning);
    expect((await askWhy(stage, db.word)).text).toMatch(warning);

    await namespace.kubectl('delete', db.word, '--cascade=foreground');
    await namespace.kubectl('delete', 'pvc', '--all');
    await cluster.api.kubectl(['delete', 'pv', `--selector=of=${namespace.name}`]);
    await createDisk(stage, 'c', { node: first });
    await createDisk(stage, 'd', { node: second });
    await db.start(2);
    await db.expectData([0, 1]);
    expect((await askWhy(stage, db.word)).text).not.toContain('same folder');
  },
};
