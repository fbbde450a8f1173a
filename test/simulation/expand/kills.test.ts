// Kills `expand` before and after each of its writes, and lets the same command finish.
import { expect, test } from 'vitest';
import { controllerOf, nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import { firstUidOf } from '../../../src/core/api/ordinal/first-uid.ts';
import { why } from '../../../src/tools/explain/why.ts';
import { CLAIM, onceAt, setOf, type SetShape } from '../backup/small-application.ts';
import { managersOf, RECORD, sized, withExpandingSet, type ExpandingSet } from './expanding-set.ts';

const MARKS = { labels: { team: 'shop' }, annotations: { 'meta.helm.sh/release-name': 'shop' } };
const killAt = (step: number | RegExp) => ({ interruption: { type: 'kill', step } }) as const;

async function explanationOf({ app }: ExpandingSet): Promise<string> {
  const object = { kind: 'StatefulSet', name: 'db' } as const;
  const options = { clock: app.stage.time.clock, namespace: 'default', object };
  return JSON.stringify(await app.stage.time.complete(why(app.site.client, options)));
}

/** Each round adds a GiB, and is killed one step later. Returns the number of kills. */
async function killEverywhere(round: (size: string, step: number) => Promise<boolean>) {
  let step = 1;
  while (await round(`${step + 1}Gi`, step)) step++;
  return step - 1;
}

const POLICIES = ['Retain', 'Delete'].flatMap((whenDeleted) =>
  ['Retain', 'Delete'].map((whenScaled) => ({ whenDeleted, whenScaled })),
);

test.for(POLICIES)('a kill at any write loses nothing of a StatefulSet with %j', (policy) =>
  withExpandingSet(async (db) => {
    const { site } = db.app;
    const shapeOf = (replicas: number, size: string): SetShape => ({
      spec: { replicas, persistentVolumeClaimRetentionPolicy: policy },
      claim: sized(size),
    });
    await db.apply(shapeOf(3, '1Gi'), MARKS);
    await db.apply(shapeOf(2, '1Gi'), MARKS);
    await db.app.write('rows');
    const first = (await db.set())!;
    const survivors = await db.survivors();
    const count = policy.whenScaled === 'Delete' ? 2 : 3;
    const kills = await killEverywhere(async (size, step) => {
      const before = (await db.set())!;
      const wasKilled = (await db.expand({ size }, killAt(step))) === 'killed';
      expect(await db.survivors(), `after step ${step}`).toEqual(survivors);
      if (await site.get(RECORD))
        expect(await explanationOf(db)).toContain(`expand statefulset/db ${size}`);
      else expect(await db.set()).toBeDefined();
      if (wasKilled) expect(await db.expand({ size })).toBe('ok: ');
      expect(db.result?.problems).toEqual([]);
      const set = (await db.set())!;
      expect(await db.sizes()).toBe(`${`${size} `.repeat(count)}/ ${size}`);
      expect(await db.survivors()).toEqual(survivors);
      expect(set.metadata).toMatchObject(MARKS);
      expect({ ...set.spec, volumeClaimTemplates: 0 }).toEqual({
        ...first.spec,
        volumeClaimTemplates: 0,
      });
      expect(managersOf(set)).toEqual(managersOf(before));
      expect(firstUidOf(set)).toBe(uidOf(first));
      expect(set.status).toMatchObject({
        readyReplicas: 2,
        currentRevision: first.status?.currentRevision,
      });
      const owner = policy.whenDeleted === 'Delete' ? uidOf(set) : undefined;
      expect((await db.claims()).map((claim) => controllerOf(claim)?.uid)).toEqual(
        Array(count).fill(owner),
      );
      expect(await site.get(RECORD)).toBeUndefined();
      await db.apply(shapeOf(2, size), MARKS);
      return wasKilled;
    });
    // The PVCs, the record, the deletion, the creation, two patches of the set, and the record.
    expect(kills).toBeGreaterThanOrEqual(
      2 * (count + 6 + (policy.whenDeleted === 'Delete' ? count : 0)),
    );
    expect(await db.app.read()).toBe('rows');
  }),
);

test('a kill at any write leaves an OrdinalSet with its field managers', () =>
  withExpandingSet(async (db) => {
    await db.apply({ kind: 'OrdinalSet', spec: { replicas: 2 } });
    const before = (await db.set())!;
    const kills = await killEverywhere(async (size, step) => {
      const wasKilled = (await db.expand({ size }, killAt(step))) === 'killed';
      if (wasKilled) expect(await db.expand({ size })).toBe('ok: ');
      expect(await db.sizes()).toBe(`${size} ${size} / ${size}`);
      expect(managersOf(await db.set())).toEqual(managersOf(before));
      expect((await db.set())?.metadata).toMatchObject({ uid: uidOf(before) });
      expect((await db.set())?.metadata.annotations).toEqual(before.metadata.annotations);
      return wasKilled;
    });
    expect(kills).toBeGreaterThanOrEqual(8);
    await db.apply({ kind: 'OrdinalSet', spec: { replicas: 2 }, claim: sized('50Gi') });
  }));

test('a kill at any write leaves a PVC with its field managers', () =>
  withExpandingSet(async (db) => {
    await db.applyObject({ ...CLAIM, spec: sized('1Gi') } as never);
    await db.app.site.create(setOf({ isShared: true }));
    await db.app.settle();
    const before = managersOf((await db.claims())[0]);
    const kills = await killEverywhere(async (size, step) => {
      const request = { kind: 'PersistentVolumeClaim', name: nameOf(CLAIM), size } as const;
      const wasKilled = (await db.expand(request, killAt(step))) === 'killed';
      if (wasKilled) expect(await db.expand(request)).toBe('ok: ');
      expect(await db.sizes()).toBe(`${size} / `);
      expect(managersOf((await db.claims())[0])).toEqual(before);
      return wasKilled;
    });
    expect(kills).toBeGreaterThanOrEqual(4);
    await db.applyObject({ ...CLAIM, spec: sized('50Gi') } as never);
  }));

const DELETES = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
const DELETED = /^after DELETE \S+statefulsets/;

test('a set that somebody else has recreated stays as it is, and its PVCs follow its policy', () =>
  withExpandingSet(async (db) => {
    await db.apply({ spec: DELETES });
    expect(await db.expand({}, killAt(DELETED))).toBe('killed');
    await db.apply({ spec: { minReadySeconds: 1 } });
    const theirs = await db.set();
    expect(await db.expand()).toMatch(/^refused: somebody else has created/);
    expect(await db.set()).toEqual(theirs);
    expect((await db.claims())[0]?.metadata.ownerReferences).toBeUndefined();
    expect(await db.app.site.get(RECORD)).toBeUndefined();
  }));

test('an edit just before the deletion is kept, because that has preconditions', () =>
  withExpandingSet(async (db) => {
    await db.apply({ spec: DELETES });
    const edit = () => db.app.site.patch(db.app.set, { spec: { minReadySeconds: 7 } });
    expect(await db.expand({}, onceAt(/^before DELETE \S+statefulsets/, edit))).toBe('ok: ');
    expect((await db.set())?.spec?.minReadySeconds).toBe(7);
    expect(await db.sizes()).toBe('2Gi / 2Gi');
  }));

test('an edit of the new set before the command is resumed keeps its manager, and its policy', () =>
  withExpandingSet(async (db) => {
    await db.apply({ spec: DELETES });
    expect(await db.expand({}, killAt(/^after POST \S+statefulsets/))).toBe('killed');
    await db.app.edit({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } });
    expect(await db.expand()).toBe('ok: ');
    const owners = managersOf(await db.set())!.filter((one) =>
      JSON.stringify(one).includes('whenDeleted'),
    );
    expect(owners.map(({ manager }) => manager)).toEqual(['editor']);
    await db.app.remove(db.app.set);
    expect(await db.claims()).toHaveLength(1);
  }));

test('a deployer that was resumed after a kill gets the set back with the old size', () =>
  withExpandingSet(async (db) => {
    await db.apply(
      { spec: DELETES },
      { annotations: { 'argocd.argoproj.io/tracking-id': 'shop:x' } },
    );
    expect(await db.expand({ assumeSuspended: true }, killAt(DELETED))).toBe('killed');
    expect(await db.expand()).toBe('ok: ');
    expect(await db.sizes()).toBe('2Gi / 1Gi');
    expect(db.result?.template).toBe('kept');
  }));
