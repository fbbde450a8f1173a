// Each refusal of a restore that protects data, judged by what the volume has afterwards.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../../../src/core/api/generated/types.ts';
import { nameOf, controllerReference } from '../../../src/core/api/meta/object.ts';
import { backup as takeBackup } from '../../../src/tools/backup/create/backup.ts';
import type { BackupOutput } from '../../../src/tools/backup/create/writing/part-writer.ts';
import { planInPlace } from '../../../src/tools/backup/restore/in-place/in-place-plan.ts';
import { previousData } from '../../../src/tools/backup/restore/in-place/previous-data.ts';
import { replaceData } from '../../../src/tools/backup/restore/in-place/replace-data.ts';
import type { RestoreOptions } from '../../../src/tools/backup/restore/request/restore-options.ts';
import { previewRestore } from '../../../src/tools/backup/restore/restore-preview.ts';
import { planRestore } from '../../../src/tools/backup/restore/restore.ts';
import { reassignVolume } from '../../../src/tools/reassign/reassign-volume.ts';
import { pluralOf } from './site.ts';
import {
  addressOf,
  CLAIM,
  CLAIM_SPEC,
  containersOf,
  hasGnuTar,
  onceAt,
  play,
  setOf,
  type Faults,
  type SetShape,
  type SmallApplication,
  forbid,
  refusalWith,
  VOLUMES,
} from './small-application.ts';

const OTHER_POD = { containers: containersOf(), volumes: VOLUMES, nodeName: 'source-0' };
const podOf = (name: string, labels: object = { app: 'other' }) => ({
  ...addressOf('Pod', name),
  metadata: { namespace: 'default', name, labels },
  spec: OTHER_POD,
});
const BYPASSING = {
  selector: { matchLabels: { app: 'other' } },
  template: { metadata: { labels: { app: 'other' } }, spec: OTHER_POD },
};
const RENAMED = {
  pod: { containers: containersOf('db:1', { name: 'files' }) },
  spec: { volumeClaimTemplates: [{ metadata: { name: 'files' }, spec: CLAIM_SPEC }] },
};
const BLOCKER_CREATED = /^after POST \S*pods .*ordinal-blocker/;
const UNPACKING = /^after PATCH .*unpacking/;

async function deleteBlockers({ site }: SmallApplication): Promise<void> {
  for (const pod of await site.list('v1', 'Pod'))
    if (nameOf(pod).startsWith('ordinal-blocker')) await site.delete(pod);
}

async function recreate(app: SmallApplication, shape: SetShape): Promise<void> {
  await app.remove(app.set);
  await app.start(shape);
}

async function patchNodes({ site }: SmallApplication, body: object, subresource?: string) {
  for (const node of await site.list('v1', 'Node')) await site.patch(node, body, subresource);
}

/** Creates a custom resource called `apps`, with its CRD. */
async function createOwner({ site, settle }: SmallApplication, group: string, kind: string) {
  const plural = pluralOf(kind);
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }];
  await site.create({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
  });
  await settle();
  return await site.create({ ...addressOf(kind, 'apps', `${group}/v1`), spec: {} });
}

interface Story {
  readonly shape?: SetShape;
  /** What happens between the backup and the restore. */
  readonly since?: (app: SmallApplication) => Promise<unknown>;
  readonly faults?: (app: SmallApplication) => Faults;
  readonly options?: Partial<RestoreOptions>;
  readonly refusal: string;
  /** Only a write or a look into the volume shows it, so a dry run passes. */
  readonly isLate?: true;
}

const IN_PLACE: Record<string, Story> = {
  'the set has gained a member': {
    since: (app) => app.edit({ replicas: 2 }),
    refusal: 'has no data of PVC data-db-1',
  },
  'a stalled set has ignored the removal of such a member': {
    shape: { kind: 'OrdinalSet' },
    async since(app) {
      await app.edit({ replicas: 2 });
      await app.edit({ replicas: 1, template: { spec: { dnsPolicy: 'None' } } });
    },
    refusal: 'OrdinalSet db is stalled',
  },
  'the set has another claim template': {
    since: (app) => recreate(app, RENAMED),
    refusal: 'no longer uses PVC data-db-0',
  },
  'the set no longer mounts its claim template': {
    since: (app) => recreate(app, { pod: { containers: [{ name: 'main', image: 'db:1' }] } }),
    refusal: 'no longer uses PVC data-db-0',
  },
  'the set is being moved': {
    since: ({ site, set }) =>
      site.patch(set, { metadata: { annotations: { 'ordinal.dev/move': '{}' } } }),
    options: { discardPrevious: true },
    refusal: 'is being moved',
  },
  'the set has been divided over clusters': {
    since: (app) =>
      recreate(app, {
        kind: 'OrdinalSet',
        spec: { clusters: [{ context: 'a', ordinals: '0-9' }] },
      }),
    refusal: 'members in other clusters',
  },
  'another pod uses the PVC': {
    since: ({ site }) => site.create(podOf('import')),
    refusal: 'pod import uses one of its PVCs',
  },
  "another pod has the member's name": {
    async since(app) {
      await app.edit({ replicas: 0 });
      await app.site.create(podOf('db-0'));
    },
    refusal: 'does not belong to StatefulSet db',
  },
  'a pod without labels uses the PVC of the named member': {
    since: ({ site }) => site.create(podOf('import', {})),
    options: { inPlace: false, ordinal: 0 },
    refusal: 'delete the pod first',
  },
  'a pod that would not come back starts meanwhile': {
    shape: { isShared: true },
    faults: ({ site }) => onceAt(BLOCKER_CREATED, () => site.create(podOf('import'))),
    refusal: 'would not come back',
  },
  'a pod starts during the unpacking': {
    faults: ({ site }) => onceAt(UNPACKING, () => site.create(podOf('import'))),
    refusal: 'pod import was started on it',
  },
  'the blocker is deleted at once': {
    shape: { isShared: true },
    faults: (app) => onceAt(BLOCKER_CREATED, () => deleteBlockers(app)),
    refusal: 'was deleted during the restore',
  },
  'the blocker is deleted during the unpacking': {
    shape: { isShared: true },
    faults: (app) => onceAt(UNPACKING, () => deleteBlockers(app)),
    refusal: 'kept its workload from starting was deleted',
  },
  'the cluster refuses the blocker': {
    shape: { isShared: true },
    faults: () => forbid(/^POST \S*pods .*ordinal-blocker/),
    refusal: 'not for this user.*or add --suspend',
  },
  'no node has room for the blocker': {
    shape: { isShared: true },
    faults: (app) =>
      onceAt(/^before POST \S*pods .*ordinal-blocker/, () =>
        patchNodes(app, { status: { allocatable: { pods: '0' } } }, '/status'),
      ),
    refusal: 'cannot be scheduled.*or add --suspend',
  },
  "the volume has a neighbour's files beside the application's subPath": {
    shape: { isShared: true, pod: { containers: containersOf('db:1', { subPath: 'wiki' }) } },
    refusal: 'would also replace "table"',
    isLate: true,
  },
  'an interrupted restore has begun with another backup': {
    async since(app) {
      const from = `${app.location}-other`;
      await app.backUp({ to: from });
      await app.restore(
        { from, inPlace: true },
        { interruption: { type: 'kill', step: /^after .*filled-from/ } },
      );
    },
    refusal: 'an unfinished restore has begun to write',
  },
  'another restore has taken the member over': {
    faults: ({ site }) =>
      onceAt(/^after PATCH \S*db-0 .*unpacking/, () =>
        site.patch(addressOf('Pod', 'db-0'), {
          metadata: { annotations: { 'ordinal.dev/restored-by': 'other' } },
        }),
      ),
    refusal: 'no longer held by this restore',
  },
  'the PVC is deleted during the unpacking': {
    faults: ({ site }) => onceAt(UNPACKING, () => site.delete(CLAIM)),
    refusal: 'it was deleted during the restore',
  },
  'the volume of a deleted PVC cannot be retained': {
    since: ({ site }) => site.delete(CLAIM),
    faults: () => forbid(/^PATCH \S*persistentvolumes\//),
    refusal: 'its volume cannot be retained',
  },
  "the member's node is unreachable": {
    since: (app) =>
      patchNodes(
        app,
        { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } },
        '/status',
      ),
    refusal: 'is unreachable',
  },
  'the present data cannot be stored': {
    options: { previousTo: '/proc/none/backups' },
    refusal: 'the present data cannot be stored',
    isLate: true,
  },
  'the location for the present data is below a file': {
    options: { previousTo: '/dev/null/backups' },
    refusal: '/dev/null is a file',
  },
  'the present data would be stored in another format': {
    options: { previousTo: 'restic:' },
    refusal: 'in the same format as the backup',
  },
};

const MISSING: Record<string, Story> = {
  'a workload that cannot be suspended bypasses the scheduler': {
    since: ({ site }) =>
      site.create({ ...addressOf('DaemonSet', 'agent', 'apps/v1'), spec: BYPASSING }),
    refusal: 'delete DaemonSet .*agent first',
  },
  'an unknown operator creates pods for the PVC': {
    async since(app) {
      const { metadata, ...pod } = podOf('operated');
      const owner = controllerReference(await createOwner(app, 'db.example.com', 'Database'));
      await app.site.create({
        ...pod,
        metadata: { ...metadata, ownerReferences: [owner] },
        spec: { ...OTHER_POD, nodeName: undefined },
      });
    },
    refusal: 'to stop its pods',
  },
  'the set was recreated with another claim template': {
    since: (app) => app.start(RENAMED),
    refusal: 'nothing was restored: in namespace default, StatefulSet db no longer uses',
  },
  'such a set is applied meanwhile': {
    faults: ({ site }) => onceAt(BLOCKER_CREATED, () => site.create(setOf(RENAMED))),
    refusal: 'the restored data is not in use',
  },
  'the PVC is deleted just before it is marked as restored': {
    faults: ({ site }) => onceAt(/^before PATCH .*restored-uid/, () => site.delete(CLAIM)),
    refusal: 'it was deleted during the restore',
  },
};

describe.skipIf(!hasGnuTar)('a restore', () => {
  test.for(Object.keys(IN_PLACE))('in place leaves the present data if %s', (title) =>
    play(async (app) => {
      const { shape, since, faults, options, refusal, isLate } = IN_PLACE[title]!;
      await app.start(shape);
      await app.backUp();
      const table = join(await app.site.directoryOf('default', nameOf(CLAIM)), 'table');
      await since?.(app);
      await app.settle();
      const wanted = { inPlace: true, set: 'sts/db', ...options };
      if (!faults && !isLate) {
        const dryRun = app.run(({ cluster, work }) =>
          previewRestore(cluster, { from: app.location, ...wanted, ...work }),
        );
        expect(await dryRun, 'the dry run').toMatch(refusalWith(refusal));
      }
      const outcome = await app.restore(wanted, faults?.(app));
      expect(outcome).toMatch(refusalWith(refusal));
      expect(readFileSync(table, 'utf8')).toBe('new');
    }),
  );

  test.for(Object.keys(MISSING))('of a lost set is no success if %s', (title) =>
    play(async (app) => {
      const { since, faults, refusal } = MISSING[title]!;
      await app.start();
      await app.backUp();
      await app.remove(app.set, CLAIM);
      await since?.(app);
      expect(await app.restore({}, faults?.(app))).toMatch(refusalWith(refusal));
    }),
  );

  test('creates nothing if a PVC of the backup already has data', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      await app.remove(app.set);
      const methods = new Set<string>();
      const admit: Faults['admit'] = ({ method, query }) => {
        if (!query?.['dryRun']) methods.add(method);
      };
      expect(await app.restore({}, { admit })).toMatch(refusalWith('already exist'));
      expect([...methods]).toEqual(['GET']);
    }));

  test('in place does not keep a member down whose PVC was deleted during the unpacking', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      await app.restore(
        { inPlace: true },
        onceAt(UNPACKING, () => app.site.delete(CLAIM)),
      );
      expect(app.site.pods.flatMap(({ metadata }) => metadata.finalizers ?? [])).toEqual([]);
    }));

  test('warns of a damaged record of verifications, and takes the backup', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      const name = readdirSync(app.location).find((one) => one.endsWith('default.db'))!;
      writeFileSync(join(app.location, name, 'verification.json'), '[{"sco');
      expect(await app.restore({ inPlace: true })).toMatch(/^ok: .*counts as unverified/);
      expect(await app.read()).toBe('old');
    }));

  test('leaves no break if its PVC is deleted before the next backup, and is bound again', () =>
    play(async (app) => {
      const { client } = app.site;
      await app.start();
      await app.backUp();
      await app.remove(app.set, CLAIM);
      expect(await app.restore()).toMatch(/^ok/);
      const volume = ((await app.site.get(CLAIM)) as PersistentVolumeClaim).spec!.volumeName!;
      const address = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: volume } };
      await app.site.patch(address, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
      await app.remove(app.set, CLAIM);
      const request = { namespace: 'default', from: nameOf(CLAIM), to: nameOf(CLAIM), volume };
      const { time } = app.stage;
      await time.complete(
        reassignVolume(request, { client, clock: time.clock, timeoutMs: 60_000, onStep: () => {} }),
      );
      await app.start();
      expect(await app.read()).toBe('old');
      const options = { to: app.location, set: 'sts/db' };
      expect(
        await app.run(({ cluster, work }) => takeBackup(cluster, { ...options, ...work })),
      ).toBe('ok: ');
    }));

  test('overwrites nothing unless all present data has been stored', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      const outcome = await app.run(async ({ cluster, work }) => {
        const options = { from: app.location, set: 'sts/db', inPlace: true };
        const { backup, decision } = (await planRestore(cluster, options)).prepared;
        const set = decision.to.subject;
        const { members } = await planInPlace(cluster, { backup, subject: set! }, work);
        await expect(replaceData(cluster, { backup, decision, members }, work)).rejects.toThrow(
          'only a restore in place',
        );
        const replaced = {
          options,
          decision,
          backup,
          subject: set!,
          members,
          sets: [members[0]!.set!],
          missing: [],
        };
        // Only restic reports files that it could not read.
        const unread = { what: 'some files', reason: 'unreadable' };
        const refill = {
          mounted: [],
          save: (output: BackupOutput) => output.leftOut.set('', unread),
        };
        await (await previousData(cluster, replaced, work)).save?.([refill as never]);
      });
      expect(outcome).toMatch(refusalWith('it would lack some files'));
      expect(await app.read()).toBe('new');
    }));

  test('with --suspend writes nothing while something keeps resuming the owner', () =>
    play(async (app) => {
      const group = 'kustomize.toolkit.fluxcd.io';
      await app.start({ isShared: true });
      const owner = await createOwner(app, group, 'Kustomization');
      const labels = { [`${group}/name`]: 'apps', [`${group}/namespace`]: 'default' };
      await app.site.patch(app.set, { metadata: { labels } });
      await app.backUp();
      const interfere = () => app.site.patch(owner, { spec: { suspend: false } });
      const faults = { ...forbid(/^POST \S*pods .*ordinal-blocker/), interfere };
      expect(await app.restore({ inPlace: true, suspend: true }, faults)).toMatch(
        refusalWith('keeps undoing'),
      );
      expect(await app.read()).toBe('new');
    }));

  test('into a set that is scaled to zero needs only a scale-up afterwards', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      await app.edit({ replicas: 0 });
      const outcome = await app.restore({ inPlace: true });
      expect(outcome).toMatch(/^ok: .*`kubectl scale statefulset\/db --replicas=1 -n default`/);
      expect(outcome).not.toMatch(/pods are ready|ordinal restore/);
      await app.edit({ replicas: 1 });
      expect([app.images(), await app.read()]).toEqual(['db:1', 'old']);
    }));

  test('asks before it takes a backup whose volume has become much smaller', () =>
    play(async (app) => {
      await app.start();
      for (const length of [9000, 100]) {
        await app.write('x'.repeat(length), 'log');
        await app.backUp();
      }
      expect(await app.restore({ inPlace: true, confirm: async () => false })).toContain(
        'declined',
      );
      expect(await app.read()).toBe('new');
      expect(await app.restore({ inPlace: true })).toMatch(
        /^ok: .*less than a third.*files: .*, then 103/,
      );
    }));

  test('of a cluster creates nothing if all its data was lost before the last backup', () =>
    play(async (app) => {
      for (const _ of [1, 2]) {
        await app.start();
        await app.backUp({ set: undefined });
        await app.remove(app.set, CLAIM);
      }
      const outcome = await app.restore(
        { set: undefined },
        { admit: ({ method }) => expect(method).toBe('GET') },
      );
      expect(outcome).toMatch(/^refused: namespace default is not restored/);
    }));
});
