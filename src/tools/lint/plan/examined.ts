// Counts what the rules have looked at, and what they could not.
import { isBuiltIn } from '../../../core/api/meta/built-in.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { operatedStoreOf } from '../../catalog/plan/operated-store.ts';
import { isHook, objectsOfKind } from './application.ts';
import type { Change } from './change.ts';
import { runsScript } from './effect/hook-script.ts';
import { identityOf } from './object-names.ts';

export interface ExaminedCounts {
  /** The number of workloads in either version. */
  readonly workloads: number;
  readonly pvcs: number;
  /** The custom resources whose kinds the rules know. */
  readonly customResources: number;
  readonly notExamined: {
    readonly customResources: number;
    /** PVCs that pods mount but the manifests do not define. */
    readonly externalPvcs: number;
    /** Jobs and pods that run as hooks. Their programs can do anything. */
    readonly hooks: number;
    /** Helm failed to render the upgrade, so the rules saw an installation in its place. */
    readonly upgrade: boolean;
  };
}

const isUnderstood = (object: KubernetesObject) => operatedStoreOf(object)?.operator !== undefined;

export function examinedCountsOf({
  before,
  after,
  renders,
}: Pick<Change, 'before' | 'after' | 'renders'>): ExaminedCounts {
  const workloads = new Map([...before.workloads, ...after.workloads]);
  const declared = new Set(
    [before, after]
      .flatMap((application) => objectsOfKind(application, 'PersistentVolumeClaim'))
      .map(identityOf),
  );
  const mounted = new Set<string>();
  for (const { namespace, disks } of [...before.workloads.values(), ...after.workloads.values()]) {
    for (const { claims, template } of disks) {
      for (const name of claims) {
        (template ? declared : mounted).add(`PersistentVolumeClaim/${namespace}/${name}`);
      }
    }
  }
  const custom = [...new Map([...before.objects, ...after.objects])]
    .filter(([identity, object]) => !isBuiltIn(object) && !workloads.has(identity))
    .map(([, object]) => object);
  const understood = custom.filter(isUnderstood).length;
  return {
    workloads: workloads.size,
    pvcs: declared.size,
    customResources: understood,
    notExamined: {
      customResources: custom.length - understood,
      externalPvcs: [...mounted].filter((identity) => !declared.has(identity)).length,
      hooks: [...after.objects.values()].filter((object) => isHook(object) && runsScript(object))
        .length,
      upgrade: renders.refusal !== undefined,
    },
  };
}

export function totalOf(parts: readonly ExaminedCounts[]): ExaminedCounts {
  const sum = (countOf: (part: ExaminedCounts) => number) =>
    parts.reduce((total, part) => total + countOf(part), 0);
  return {
    workloads: sum(({ workloads }) => workloads),
    pvcs: sum(({ pvcs }) => pvcs),
    customResources: sum(({ customResources }) => customResources),
    notExamined: {
      customResources: sum(({ notExamined }) => notExamined.customResources),
      externalPvcs: sum(({ notExamined }) => notExamined.externalPvcs),
      hooks: sum(({ notExamined }) => notExamined.hooks),
      upgrade: parts.some(({ notExamined }) => notExamined.upgrade),
    },
  };
}
