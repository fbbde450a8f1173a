import { expect, test } from 'vitest';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { effectOnSet, recreationSteps } from './recreation.ts';
import { emptyDirWarning } from './replaced-empty-dirs.ts';

/** The volumes are `NAME:PATH`. Those of `claims` come from claim templates. */
function setWith(volumes: { claims?: string[]; emptyDirs?: string[] }): AnySet {
  const { claims = [], emptyDirs = [] } = volumes;
  const nameIn = (volume: string) => volume.split(':')[0];
  const volumeMounts = [...claims, ...emptyDirs].map((one) => ({
    name: nameIn(one),
    mountPath: one.split(':')[1],
  }));
  const pod = {
    containers: [{ name: 'c', image: 'store:1', volumeMounts }],
    volumes: emptyDirs.map((dir) => ({ name: nameIn(dir), emptyDir: {} })),
  };
  const volumeClaimTemplates = claims.map((claim) => ({ metadata: { name: nameIn(claim) } }));
  const spec = { selector: {}, template: { spec: pod }, volumeClaimTemplates };
  const metadata = { name: 'db', namespace: 'shop' };
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec } as AnySet;
}

const stepsOf = (old: AnySet, wanted: AnySet, allowsLaterSteps: boolean) =>
  recreationSteps({
    old,
    wanted,
    allowsLaterSteps,
    rejected: [],
    pods: ['db-0'],
    claimsOf: () => [],
    storage: { volumes: [], classes: [] },
  });

test.each([true, false])(
  'replacing an emptyDir with a PVC gives a warning before the step that deletes the set (later steps: %s)',
  (allowsLaterSteps) => {
    const old = setWith({ emptyDirs: ['d:/data'] });
    const wanted = setWith({ claims: ['d:/data'] });
    const [warning, deletion] = stepsOf(old, wanted, allowsLaterSteps);
    expect(warning?.how).toContain('A PVC replaces the emptyDir at /data');
    expect(deletion?.commands?.[0]?.args[0]).toBe('delete');
    expect(deletion?.how).not.toContain('The PVCs stay');
  },
);

test.each([
  [{ claims: ['other:/data/'] }, true],
  [{ claims: ['other:/data/db'], emptyDirs: ['d:/data'] }, true],
  [{ claims: ['other:/'] }, true],
  [{ claims: ['other:/database'], emptyDirs: ['d:/data'] }, false],
  [{ claims: ['other:/'], emptyDirs: ['d:/data'] }, false],
])(
  'with the new volumes %j, the warning that a PVC replaces the emptyDir at /data is given: %s',
  (volumes, isReplaced) => {
    const warning = emptyDirWarning(setWith({ emptyDirs: ['d:/data'] }), setWith(volumes));
    expect(warning !== undefined).toBe(isReplaced);
  },
);

test.each([
  ['an added template under Helm', ['a:/a', 'b:/b', 'c:/c'], false, true],
  ['an added template with later steps', ['a:/a', 'b:/b', 'c:/c'], true, false],
  ['a removed template under Helm', ['a:/a'], false, false],
])(
  'the steps that recreate a set for %s stop its pods only if that is necessary',
  (_, claims, allowsLaterSteps, stopsPods) => {
    const old = setWith({ claims: ['a:/a', 'b:/b'] });
    const steps = stepsOf(old, setWith({ claims }), allowsLaterSteps);
    const commands = steps.flatMap((step) => step.commands ?? []);
    expect(effectOnSet(commands, old)).toEqual({
      deletesSet: true,
      expandsSet: false,
      stopsPods,
      labels: {},
    });
    const namesake = { ...old, metadata: { name: 'db', namespace: 'other' } };
    expect(effectOnSet(commands, namesake).deletesSet).toBe(false);
  },
);
