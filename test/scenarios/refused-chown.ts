// Each writing command on storage that does not let root change owners, such as EFS. A policy that
// drops CAP_CHOWN stands in for it, because the call then fails with the same error.
import { expect } from 'vitest';
import { pods } from '../../src/core/api/resources.ts';
import { until } from '../e2e/support/until.ts';
import { deleteWithClaims, TIMEOUT } from './backups.ts';
import { migrated } from './hand-written-volumes.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario } from './scenario.ts';
import type { TestNamespace } from './test-namespace.ts';
import { TestSet } from './test-set.ts';

const WARNING = 'have another owner than before';
const COMMON = { profiles: ['plain'], images: ['node'], onlyInFullRun: true } as const;

async function refuseChown({ cluster, client, name }: TestNamespace): Promise<void> {
  const apiVersion = `admissionregistration.k8s.io/${cluster.kind === 'real' ? 'v1beta1' : 'v1'}`;
  const expression =
    '[JSONPatch{op: "add", path: "/spec/containers/0/securityContext", value: {"capabilities": {"drop": ["CHOWN"]}}}]';
  const spec = {
    reinvocationPolicy: 'Never',
    matchConstraints: {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
      resourceRules: [
        { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
      ],
    },
    mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
  };
  await cluster.api.apply([
    { apiVersion, kind: 'MutatingAdmissionPolicy', metadata: { name }, spec },
    {
      apiVersion,
      kind: 'MutatingAdmissionPolicyBinding',
      metadata: { name },
      spec: { policyName: name },
    },
  ]);
  const containers = [{ name: 'probe', image: cluster.shellImage }];
  const probe = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: name, name: 'probe' },
    spec: { containers },
  };
  const isInForce = async () =>
    (await client.resource(pods).create(probe, { dryRun: true })).spec?.containers[0]
      ?.securityContext;
  await until('the policy is in force', isInForce, { seconds: 90, everyMs: 500 });
}

async function start(db: TestSet): Promise<void> {
  await db.start(1);
  await db.shell(
    0,
    'cd /data; echo row >owned; chmod 640 owned; chown 50000:50000 owned .; sync owned',
  );
}

async function expectData(db: TestSet): Promise<void> {
  await db.settled([0]);
  expect(await db.shell(0, 'cat /data/owned; stat -c "%u %a" /data/owned')).toBe('row\n0 640');
}

async function expectWarning({ cluster, name }: TestNamespace, ...args: string[]): Promise<void> {
  const result = await cluster.api.tryOrdinal([...args, ...TIMEOUT, '-n', name]);
  expect(result).toMatchObject({ code: 0, stderr: expect.stringContaining(WARNING) });
}

export const refusedChownScenarios: readonly Scenario[] = [
  {
    ...COMMON,
    name: 'chown-restore',
    withoutController: true,
    alsoWithRestic: true,
    async run({ db, namespace, location, otherNamespace }) {
      await start(db);
      await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
      const scratch = await otherNamespace();
      await scratch.kubectl('label', 'namespace', scratch.name, 'ordinal.dev/scratch=true');
      await Promise.all([refuseChown(namespace), refuseChown(scratch)]);
      await expectWarning(
        namespace,
        'backup',
        'verify',
        location,
        '--without-isolation',
        '--new-namespace',
        scratch.name,
      );

      await deleteWithClaims(db);
      await expectWarning(namespace, 'restore', location, db.word);
      await expectData(db);
      await db.shell(0, 'echo newer >/data/owned');
      await expectWarning(namespace, 'restore', location, db.word, '--in-place');
      await expectData(db);
    },
  },
  {
    ...COMMON,
    name: 'chown-move',
    withoutController: true,
    needsPeer: true,
    async run({ cluster: { context, api }, namespace, peerNamespace }) {
      const db = new TestSet(await peerNamespace());
      await Promise.all([start(db), refuseChown(namespace)]);
      await expectWarning(
        db.namespace,
        'move',
        db.word,
        '--to',
        context,
        '--other-kubeconfig',
        api.kubeconfig,
      );
      await expectData(db.copyIn(namespace));
    },
  },
  {
    ...COMMON,
    name: 'chown-migration',
    async run({ cluster: { localClass }, db, namespace }) {
      await start(db);
      await refuseChown(namespace);
      await counted('the migration', async () => {
        await db.apply({
          claims: { data: { storageClassName: localClass } },
          spec: { volumeMigration: {} },
        });
        await migrated(db, localClass);
        await expectData(db);
      });
      expect(await namespace.events('OwnersChanged')).toEqual([
        expect.stringContaining(`${WARNING}: owned`),
      ]);
    },
  },
];
