// What a backup and a restore must not do to a set that runs, and the volumes that they give it.
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import {
  addressOf,
  CLAIM,
  containersOf,
  forbid,
  hasGnuTar,
  play,
  refusalWith,
  type SmallApplication,
} from './small-application.ts';

const POD = addressOf('Pod', 'db-0');
const SECRET = { ...addressOf('Secret', 'login'), stringData: { password: 'a' } };
const MANUAL = { storageClassName: 'manual' };
const IN_PLACE = { inPlace: true };
const ONE_MEMBER = { ordinal: 0 };

const needing = (secretKeyRef: object) => ({
  containers: [{ ...containersOf()[0], env: [{ name: 'A', valueFrom: { secretKeyRef } }] }],
});
const podOf = async ({ site }: SmallApplication) => (await site.get(POD)) as Pod;
const nodeNamed = (name = '') => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } });
const nodeOf = async (app: SmallApplication) => nodeNamed((await podOf(app)).spec?.nodeName);
const changeNode = (spec: object) => async (app: SmallApplication) =>
  await app.site.patch(await nodeOf(app), { spec });
const cordon = changeNode({ unschedulable: true });

const OBSTACLES: Record<string, (app: SmallApplication) => Promise<unknown>> = {
  'is cordoned.*kubectl uncordon': cordon,
  'needs Secret login': (app) => app.remove(SECRET),
  'lacks the key password': (app) => app.site.patch(SECRET, { data: { password: null } }),
};

describe.skipIf(!hasGnuTar)('a member that could not start again', () => {
  test.for(Object.keys(OBSTACLES))('is not stopped: %s', (reason) =>
    play(async (app) => {
      await app.site.create(SECRET);
      await app.start({ pod: needing({ name: 'login', key: 'password' }) });
      await app.backUp();
      await OBSTACLES[reason]!(app);
      const { uid } = (await podOf(app)).metadata;
      for (const options of [IN_PLACE, ONE_MEMBER])
        expect(await app.restore(options)).toMatch(refusalWith(reason));
      const options = { to: app.location, set: 'sts/db', withoutSnapshots: true };
      const backUp = (onScript = () => {}) =>
        app.run(({ cluster, work }) => backup(cluster, { ...options, ...work }), { onScript });
      expect(await backUp()).toMatch(/^ok: .*so it was copied while it ran/);
      const table = join(await app.site.directoryOf('default', 'data-db-0'), 'table');
      expect(await backUp(() => appendFileSync(table, '.'))).toMatch(refusalWith(reason));
      expect([(await podOf(app)).metadata.uid, app.images()]).toEqual([uid, 'db:1']);
    }),
  );

  test('is not stopped on a node with a new taint', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      await changeNode({ taints: [{ key: 'repair', effect: 'NoSchedule' }] })(app);
      expect(await app.restore(IN_PLACE)).toMatch(refusalWith('whose taint repair'));
    }));

  test('is restored if it is down already', () =>
    play(async (app) => {
      await app.start({ pod: needing({ name: 'absent', key: 'password' }) });
      await app.backUp();
      await app.site.patch(POD, { status: { conditions: [] } }, '/status');
      expect([await app.restore(ONE_MEMBER), await app.read()]).toEqual([
        expect.stringMatching(/^ok/),
        'old',
      ]);
    }));

  test('is not one whose volume can move, or whose Secret is optional', () =>
    play(async (app) => {
      await app.site.addVolume('network', MANUAL);
      await app.start({
        claim: MANUAL,
        pod: needing({ name: 'absent', key: 'a', optional: true }),
      });
      await app.backUp({ withoutSnapshots: true });
      await cordon(app);
      expect([await app.restore(IN_PLACE), app.images()]).toEqual([
        expect.stringMatching(/^ok/),
        'db:1',
      ]);
    }));
});

async function loseNode(app: SmallApplication): Promise<void> {
  await app.remove(await nodeOf(app), POD);
}

const onNode = (name: string) => ({
  nodeAffinity: {
    required: {
      nodeSelectorTerms: [
        { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }] },
      ],
    },
  },
});

describe.skipIf(!hasGnuTar)('the volume of a restored member', () => {
  test('is never said to be that of its deleted node', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      const [volume] = await app.site.list('v1', 'PersistentVolume');
      const retain = { spec: { persistentVolumeReclaimPolicy: 'Retain' } };
      await app.site.patch({ ...volume!, apiVersion: 'v1', kind: 'PersistentVolume' }, retain);
      await loseNode(app);
      for (const options of [ONE_MEMBER, IN_PLACE])
        expect(await app.restore(options)).not.toMatch(/^refused|--to data-db-0 /);
    }));

  test('is filled on any node with --ignore-placement', () =>
    play(async (app) => {
      await app.start({ pod: { nodeSelector: { pool: 'small' } } });
      await app.backUp();
      await loseNode(app);
      expect(await app.restore(ONE_MEMBER)).toMatch(refusalWith('--ignore-placement'));
      expect(await app.restore({ ...ONE_MEMBER, ignorePlacement: true })).toMatch(/^ok/);
      expect(await app.read()).toBe('old');
    }));

  test.for([IN_PLACE, {}])('is as large as the template asks now: %o', (options) =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      await app.remove(app.set, CLAIM);
      const resources = { requests: { storage: '3Gi' } };
      await app.start({ claim: { resources }, spec: { replicas: 0 } });
      expect(await app.restore(options)).toMatch(/^ok/);
      expect(await app.site.get(CLAIM)).toMatchObject({ spec: { resources } });
    }),
  );

  test('is its own Released one if the set has recreated its PVC', () =>
    play(async (app) => {
      await app.site.addVolume('own', MANUAL);
      const shape = { claim: { ...MANUAL, volumeName: 'own' } };
      await app.start(shape);
      await app.backUp({ withoutSnapshots: true });
      await app.remove(app.set, CLAIM);
      await app.start(shape);
      expect(await app.restore(IN_PLACE, forbid(/^PATCH \S*persistentvolumes/))).toMatch(
        refusalWith('ordinal reassign pv/own --to data-db-0'),
      );
      expect(await app.restore(IN_PLACE)).toMatch(/^ok: .*previous data is stored/);
      expect([await app.read(), app.images()]).toEqual(['old', 'db:1']);
    }));

  test('is not chosen among two reserved ones, unless one is on a deleted node', () =>
    play(async (app) => {
      await app.start({ spec: { replicas: 2 } });
      await app.backUp();
      await app.site.delete(CLAIM);
      const reserved = { storageClassName: 'local', claimRef: CLAIM.metadata };
      await app.site.create({
        ...nodeNamed('spare'),
        metadata: { name: 'spare', labels: { 'kubernetes.io/hostname': 'spare' } },
      });
      writeFileSync(
        join(await app.site.addVolume('a', { ...reserved, ...onNode('spare') }), 'x'),
        '',
      );
      await app.site.addVolume('b', reserved);
      app.site.onStop = () => expect.unreachable('a member was stopped');
      expect(await app.restore(IN_PLACE)).toMatch(refusalWith('a, b are all reserved'));
      expect(app.images()).toBe('db:1 db:1');
      app.site.onStop = () => {};
      await app.remove(nodeNamed('spare'), app.set, addressOf(CLAIM.kind, 'data-db-1'));
      expect(await app.restore()).toMatch(/^ok/);
      expect(await app.site.get(CLAIM)).toMatchObject({ spec: { volumeName: 'b' } });
    }));
});
