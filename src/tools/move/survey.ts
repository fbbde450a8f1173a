// Reads both clusters before a move.
import { podReferences } from '../../core/api/core/pod/pod-references.ts';
import { overrideVariantsOf, podSpecsOf } from '../../core/api/core/pod/pod-specs.ts';
import { defineBuiltinResource } from '../../core/api/define-resource.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { isReleaseRecordOf } from '../../core/api/meta/helm-release.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden, isNotFound } from '../../core/api/meta/status-error.ts';
import { serviceExports } from '../../core/api/multicluster/service-resources.ts';
import { type AnySet, isSet } from '../../core/api/ordinal/any-set.ts';
import { annotationOf, hasMovedGate, MOVED_FROM } from '../../core/api/ordinal/move-record.ts';
import { storageClasses } from '../../core/api/resources.ts';
import { readSetObjects } from '../backup/objects/read-objects.ts';
import type { SetName } from '../backup/objects/set-name.ts';
import { setObjects } from '../backup/objects/set-objects.ts';
import { compareConfigs, readTargetConfigs } from './compare-configs.ts';
import { drainBudgetNameOf } from './plan/budgets.ts';
import type { PreMoveState } from './plan/pre-move-state.ts';
import { readLinkState } from './read-link.ts';
import { readMembers } from './read-members.ts';
import { readWorkloads } from './read-workloads.ts';
import { objectNameOf, readSideView, setClientOf, visible, type MoveCluster } from './site.ts';

interface Autoscaler extends KubernetesObject {
  readonly spec?: { readonly scaleTargetRef?: { readonly kind: string; readonly name: string } };
}

const autoscalers = defineBuiltinResource<Autoscaler>('autoscaling/v2', [
  'horizontalpodautoscalers',
  'HorizontalPodAutoscaler',
]);

export interface MoveEndpoints {
  readonly from: MoveCluster;
  readonly to: MoveCluster;
  readonly name: SetName;
  readonly isBack?: boolean;
  /** The options of `ordinal move` that select this route, for a suggested command. */
  readonly moveOptions?: readonly string[];
}

export const readStorageClassNames = async (site: MoveCluster) =>
  (await visible(site, storageClasses))?.map(nameOf);

export async function surveyClusters(route: MoveEndpoints, set: AnySet): Promise<PreMoveState> {
  const { from, to, name } = route;
  const { namespace } = name;
  const otherKind = { kind: name.kind === 'OrdinalSet' ? 'StatefulSet' : 'OrdinalSet' };
  const [source, all, scalers, exported] = await Promise.all([
    readSideView(from, set),
    readSetObjects(from.client, name),
    visible(from, autoscalers, namespace),
    Promise.all([from, to].map((site) => visible(site, serviceExports, namespace))),
  ]);
  const [sets, namesake, { pods, claims }, classes] = await Promise.all([
    setClientOf(to, name)
      .list({ namespace, fieldSelector: `metadata.name=${name.name}` })
      .catch(ignoring(isNotFound)),
    setClientOf(to, otherKind).get(objectNameOf(name)).catch(ignoring(isNotFoundOrForbidden)),
    readSideView(to, set),
    readStorageClassNames(to),
  ]);
  const comesAlong = (object: KubernetesObject) =>
    !isSet(object) &&
    !['PersistentVolumeClaim', 'ControllerRevision'].includes(object.kind) &&
    nameOf(object) !== drainBudgetNameOf(set);
  const named = overrideVariantsOf(set).flatMap(({ spec }) => [
    ...podReferences({ metadata: {}, spec: spec?.template.spec } as Pod).claims,
  ]);
  const templates = set.spec?.volumeClaimTemplates?.map(nameOf) ?? [];
  // A claim template replaces a volume of the same name.
  const replaced = (set.spec?.template.spec?.volumes ?? [])
    .filter((volume) => templates.includes(volume.name))
    .map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName);
  const isOfSet = ({ spec }: Autoscaler) =>
    spec?.scaleTargetRef?.kind === set.kind && spec.scaleTargetRef.name === name.name;
  const canExport = exported.every((list) => list !== undefined);
  const objects = setObjects(all, name);
  const workloads = await readWorkloads(from, namespace);
  const members = await readMembers(from, source, { objects, all, sets: workloads.filter(isSet) });
  return {
    source,
    origin: { name: from.name, commandOptions: from.commandOptions },
    members,
    workloads,
    differences: await compareConfigs(
      to,
      { specs: podSpecsOf(set), recorders: [set, sets?.items[0]] },
      all,
    ),
    isReturn: hasRunThere(route, set, sets?.items[0]),
    objects: [...new Set([...objects, ...all.filter(isReleaseRecordOf(set))])].filter(comesAlong),
    named: [...new Set(named)].filter((claim) => !replaced.includes(claim)),
    autoscalers: (scalers ?? []).filter(isOfSet).map(nameOf),
    target: {
      commandOptions: to.commandOptions,
      moveOptions: route.moveOptions,
      name: to.name,
      servesKind: sets !== undefined,
      set: sets?.items[0],
      hasNamesake: namesake !== undefined,
      pods,
      claims,
      classes,
      configs: await readTargetConfigs(to, { source, there: sets?.items[0], all }),
    },
    canExport,
    link: canExport ? await readLinkState(from, to) : 'none',
  };
}

function hasRunThere({ to, isBack }: MoveEndpoints, set: AnySet, there: AnySet | undefined) {
  if (isBack || annotationOf(set, MOVED_FROM) === to.name) return true;
  return hasMovedGate(there?.spec?.template.spec);
}
