// Problems of PVCs and their volumes.
import { join } from 'node:path';
import { expect } from 'vitest';
import { TIMEOUT } from '../backups.ts';
import type { Stage } from '../scenario.ts';
import { NEEDS_SPACE, sized, TAKE_ALL_SPACE } from '../test-set.ts';
import { HELD } from './set-problems.ts';
import { STS, type Problem } from './situation.ts';
import { askWhy, paste, quotedIn } from './user.ts';

const FILL = 'cat /dev/zero >/data/ballast || true; sync /data/ballast || true';
const WRITE = 'head -c 8000000 /dev/zero >/data/more; sync /data/more';
const IS_DEFAULT = 'storageclass.kubernetes.io/is-default-class';

const volumeOf = ({ namespace }: Stage, claim: string) =>
  `pv/${namespace.claim(claim)?.spec?.volumeName}`;

const request = ({ namespace }: Stage, claim: string, size: string) =>
  namespace.kubectl('patch', `pvc/${claim}`, '-p', JSON.stringify({ spec: sized(size) }));

const haveSize =
  (size: string) =>
  ({ db, namespace }: Stage) =>
    namespace.until(`the PVCs have ${size}`, () =>
      db.written.every(
        (one) => namespace.claim(`data-db-${one}`)?.status?.capacity?.['storage'] === size,
      ),
    );

/** Waits until each PVC has grown or waits for a restart, whichever its driver does. */
const growthBegun = ({ db, namespace }: Stage) =>
  namespace.until('the expansion has begun', () =>
    db.written.every((one) => {
      const { capacity, conditions } = namespace.claim(`data-db-${one}`)?.status ?? {};
      const isHeld = conditions?.some(({ type }) => type === 'FileSystemResizePending');
      return isHeld === true || capacity?.['storage'] !== '32Mi';
    }),
  );

/** Creates a copy of the cluster's class for local volumes, with the name of the namespace. */
export async function createClass({ cluster, namespace }: Stage, changes: object = {}) {
  const text = await cluster.api.kubectl(['get', 'storageclass', cluster.localClass, '-o=json']);
  const metadata = { name: namespace.name };
  await cluster.api.apply([{ ...(JSON.parse(text) as object), metadata, ...changes }]);
}

/** Creates a volume that has the name of the namespace, also as its class. */
function createVolume({ cluster, namespace: { name }, directory }: Stage, fields = {}) {
  const hostPath = { path: join(directory, 'volume'), type: 'DirectoryOrCreate' };
  const size = { accessModes: ['ReadWriteOnce'], capacity: { storage: '32Mi' } };
  const spec = { storageClassName: name, hostPath, ...size, ...fields };
  return cluster.api.apply([
    { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec },
  ]);
}

async function loseVolume(stage: Stage) {
  const { namespace } = stage;
  const volume = volumeOf(stage, 'data-db-1');
  await namespace.kubectl('delete', volume, '--wait=false');
  await namespace.kubectl(
    'patch',
    volume,
    '--type=merge',
    '-p',
    '{"metadata":{"finalizers":null}}',
  );
  await namespace.until(
    'the PVC is lost',
    () => namespace.claim('data-db-1')?.status?.phase === 'Lost',
  );
}

const oneRuns = ({ db }: Stage) => db.running([0]);
const secondIsEmpty = ({ db }: Stage) => db.shell(1, 'test ! -e /data/files; touch /data/new');

const sizes: readonly Problem[] = [
  {
    name: 'full-volume',
    reasons: ['VolumeFull'],
    cause: async ({ db }) => (await db.start(2, STS)).shell(0, FILL),
    repeats: true,
    solved: ({ db }) => db.shell(0, WRITE),
  },
  {
    name: 'full-volume-crash',
    reasons: ['VolumeFull'],
    async cause({ db, namespace }) {
      await (await db.start(1, { ...STS, container: NEEDS_SPACE })).shell(0, TAKE_ALL_SPACE);
      await namespace.deletePod('db-0');
      const restarts = () => db.pod(0)?.status?.containerStatuses?.[0]?.restartCount ?? 0;
      await namespace.until('the member keeps crashing', () => restarts() > 1);
    },
    says: [/it needs space on that volume/],
    // The pod that had these logs may have been replaced by an earlier step.
    declines: /see the logs/,
    repeats: true,
    solved: haveSize('64Mi'),
  },
  {
    name: 'full-fixed-volume',
    reasons: ['VolumeFull'],
    async cause(stage) {
      await createClass(stage, { allowVolumeExpansion: false });
      const claims = { data: { storageClassName: stage.namespace.name } };
      await (await stage.db.start(1, { ...STS, claims })).shell(0, FILL);
    },
    next: ({ db }) => db.shell(0, 'rm /data/ballast'),
    solved: ({ db }) => db.shell(0, WRITE),
  },
  {
    name: 'expansion-statefulset',
    reasons: ['VolumeGrows'],
    mayNotArise: true,
    async cause(stage) {
      await stage.db.start(2, STS);
      await Promise.all(['data-db-0', 'data-db-1'].map((claim) => request(stage, claim, '64Mi')));
      await growthBegun(stage);
    },
    repeats: true,
    solved: haveSize('64Mi'),
  },
  {
    name: 'expansion-ordinalset',
    reasons: ['VolumeGrows'],
    mayNotArise: true,
    async cause(stage) {
      const container = { readinessProbe: { exec: { command: ['true'] }, initialDelaySeconds: 6 } };
      await stage.db.start(2, { container });
      await stage.db.apply({ claims: { data: sized('64Mi') } });
      await growthBegun(stage);
    },
    repeats: true,
    solved: haveSize('64Mi'),
  },
  {
    name: 'expansion-refused',
    reasons: ['VolumeCannotGrow'],
    // The test driver of the real cluster refuses no size.
    needsEmbeddedCluster: true,
    async cause(stage) {
      await stage.db.start(1, STS);
      await request(stage, 'data-db-0', '100Ti');
    },
    repeats: true,
  },
];

const bindings: readonly Problem[] = [
  ...(['StatefulSet', 'OrdinalSet'] as const).map((kind): Problem => ({
    name: `unknown-class-${kind.toLowerCase()}`,
    reasons: ['NoSuchClass'],
    cause: ({ db }) =>
      db.apply({ kind, claims: { data: { storageClassName: 'typo' } }, spec: { replicas: 1 } }),
    manifest: { claims: { data: {} } },
    solved: oneRuns,
  })),
  {
    name: 'missing-driver',
    reasons: ['NoDriver'],
    runsAlone: true,
    async cause({ cluster: { api }, db, afterwards }) {
      const metadata = { name: 'of-a-cloud' };
      const provisioner = 'disk.csi.example.com';
      await api.apply([
        { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata, provisioner },
      ]);
      afterwards(() => api.kubectl(['delete', 'storageclass', metadata.name]));
      const claims = { data: { storageClassName: metadata.name } };
      await db.apply({ ...STS, claims, spec: { replicas: 1 } });
    },
    manifest: { claims: { data: {} } },
    solved: oneRuns,
  },
  {
    name: 'no-default-class',
    reasons: ['NoDefaultClass'],
    runsAlone: true,
    async cause({ cluster: { api, kind }, db, afterwards }) {
      const unmark = () => api.kubectl(['annotate', 'storageclass', '--all', `${IS_DEFAULT}-`]);
      const usual = kind === 'real' ? 'cloud' : 'local';
      afterwards(async () => {
        await unmark();
        await api.kubectl(['annotate', 'storageclass', usual, `${IS_DEFAULT}=true`]);
      });
      await unmark();
      await db.apply({ ...STS, spec: { replicas: 1 } });
    },
    manifest: { claims: { data: { storageClassName: 'local' } } },
    async solved(stage) {
      await oneRuns(stage);
      expect(await stage.namespace.kubectl('get', 'storageclass')).not.toContain('(default)');
    },
  },
  {
    name: 'outdated-class',
    isQuick: true,
    reasons: ['ClassOutdated'],
    async cause({ db, namespace }) {
      await db.apply({
        ...STS,
        claims: { data: { storageClassName: 'typo' } },
        spec: { replicas: 1 },
      });
      await namespace.until('the first attempt has a pod', () => db.pod(0));
      await namespace.kubectl('delete', db.word, '--cascade=foreground');
      await db.apply({ claims: { data: { storageClassName: 'local' } } });
      await namespace.until('the second attempt has a pod', () => db.pod(0));
    },
    async solved(stage) {
      await oneRuns(stage);
      expect(stage.namespace.claim('data-db-0')?.spec?.storageClassName).toBe('local');
    },
  },
  {
    name: 'no-volume',
    reasons: ['NoVolume'],
    async cause(stage) {
      const byHand = {
        provisioner: 'kubernetes.io/no-provisioner',
        volumeBindingMode: 'Immediate',
      };
      await createClass(stage, byHand);
      const claims = { data: { storageClassName: stage.namespace.name } };
      await stage.db.apply({ ...STS, claims, spec: { replicas: 1 } });
    },
    byHand: createVolume,
    solved: oneRuns,
  },
  {
    name: 'no-provisioner',
    reasons: ['VolumeNotProvisioned'],
    async cause(stage) {
      await createClass(stage, {
        provisioner: 'example.com/absent',
        volumeBindingMode: 'Immediate',
      });
      const claims = { data: { storageClassName: stage.namespace.name } };
      await stage.db.apply({ ...STS, claims, spec: { replicas: 1 } });
    },
    // The test does the work of the provisioner.
    next: createVolume,
    solved: oneRuns,
  },
  {
    name: 'named-volume',
    reasons: ['VolumeNotBound'],
    cause({ db, namespace: { name } }) {
      const claims = { data: { storageClassName: name, volumeName: name } };
      return db.apply({ ...STS, claims, spec: { replicas: 1 } });
    },
    byHand: createVolume,
    solved: oneRuns,
  },
  {
    name: 'missing-claim',
    reasons: ['ClaimMissing'],
    cause({ db }) {
      const volumes = [{ name: 'extra', persistentVolumeClaim: { claimName: 'extra' } }];
      return db.apply({ ...STS, pod: { volumes }, spec: { replicas: 1 } });
    },
    byHand({ namespace }) {
      const spec = { accessModes: ['ReadWriteOnce'], ...sized('32Mi') };
      return namespace.apply([
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'extra' }, spec },
      ]);
    },
    solved: oneRuns,
  },
];

const losses: readonly Problem[] = [
  ...(['StatefulSet', 'OrdinalSet'] as const).map((kind): Problem => ({
    name: `lost-volume-${kind.toLowerCase()}`,
    reasons: ['VolumeLost'],
    says: [/replace it with an empty member/],
    async cause(stage) {
      await stage.db.start(2, { kind });
      await loseVolume(stage);
      await stage.namespace.deletePod('db-1');
    },
    declines: / restore SOURCE /,
    keeps: [0],
    solved: secondIsEmpty,
  })),
  {
    name: 'lost-volume-restore',
    reasons: ['VolumeLost'],
    says: [/restore the member/],
    images: ['node'],
    async cause(stage) {
      const { db, namespace, directory } = stage;
      await db.start(2, STS);
      await namespace.ordinal('backup', join(directory, 'SOURCE'), db.word, ...TIMEOUT);
      await loseVolume(stage);
      await namespace.deletePod('db-1');
    },
    declines: /^kubectl .* delete /,
  },
  {
    name: 'lost-node-restore',
    reasons: ['VolumeLost'],
    says: [/restore the member/],
    images: ['node'],
    async cause(stage) {
      const { cluster, db, namespace, directory } = stage;
      const [node = ''] = cluster.nodes;
      // Other scenarios need the node, so it is lost only for this volume, which names it by an ID.
      const key = `${namespace.name}.example.com/node-id`;
      const terms = [{ matchExpressions: [{ key, operator: 'In', values: ['1'] }] }];
      await cluster.api.kubectl(['label', 'node', node, `${key}=1`]);
      await createVolume(stage, {
        storageClassName: cluster.localClass,
        claimRef: { namespace: namespace.name, name: 'data-db-1' },
        nodeAffinity: { required: { nodeSelectorTerms: terms } },
      });
      await db.start(2, { ...STS, claims: { data: { storageClassName: cluster.localClass } } });
      const source = join(directory, 'SOURCE');
      await namespace.ordinal('backup', source, db.word, '--without-snapshots', ...TIMEOUT);
      await cluster.api.kubectl(['label', 'node', node, `${key}-`]);
      await namespace.deletePod('db-1');
    },
    declines: /^kubectl .* delete /,
  },
  {
    name: 'lost-volume-in-use',
    reasons: ['VolumeLost'],
    async cause(stage) {
      await stage.db.start(2, STS);
      await loseVolume(stage);
    },
    keeps: [0],
    solved: secondIsEmpty,
  },
  {
    name: 'deleted-claim',
    reasons: ['ClaimInUse'],
    async cause({ db, namespace }) {
      await db.start(1, STS);
      await namespace.kubectl('delete', 'pvc/data-db-0', '--wait=false');
    },
    // The outage is the user's own, so it comes after the advice has been judged.
    isKept: true,
    async solved(stage) {
      const { db, namespace } = stage;
      const scale = (count: number) => namespace.kubectl('scale', db.word, `--replicas=${count}`);
      await scale(0);
      await namespace.until('the PVC is gone', () => !namespace.claim('data-db-0'));
      await scale(1);
      await db.running([0]);
      const [note = ''] = (await askWhy(stage, db.word)).notes;
      expect(note).toContain('stop the pods');
      await scale(0);
      await db.running([]);
      await paste(stage, quotedIn(note));
      await scale(1);
      await db.running([0]);
    },
  },
  {
    name: 'claim-finalizer',
    reasons: ['Finalizer'],
    about: 'pvc/data-db-1',
    async cause({ db, namespace }) {
      await db.start(2, STS);
      await db.apply({ spec: { replicas: 1 } });
      await db.running([0]);
      await namespace.kubectl('patch', 'pvc/data-db-1', ...HELD);
      await namespace.kubectl('delete', 'pvc/data-db-1', '--wait=false');
    },
    isDeleted: true,
    keeps: [0],
  },
];

export const volumeProblems: readonly Problem[] = [...sizes, ...bindings, ...losses];
