// The workloads of a Helm release that are no sets, and so stay behind: the PVCs that they would
// lose, and the commands that start and stop them.
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import { podTemplateOf, containersOf, podSpecsOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { CronJob, PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { claimNames, ordinalsOf } from '../../../core/api/ordinal/members.ts';
import { commandOf, type Command } from '../../../core/base/pure/command.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';
import { workloadWordOf } from './release-parts.ts';

/** What one cluster has in the namespace of the release. */
export interface ReleaseSide {
  /** The sets, Deployments, DaemonSets and CronJobs that the release has rendered. */
  readonly own: readonly KubernetesObject[];
  /** All sets. */
  readonly sets: readonly AnySet[];
  readonly pods: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
  /** The deployed revision, if it can be read. */
  readonly revision:
    | {
        readonly number: number;
        readonly objects: readonly KubernetesObject[];
        readonly isServerSide: boolean;
      }
    | undefined;
}

/** No node has this label, so a DaemonSet that selects it has no pods. */
const STOPPED_LABEL = 'ordinal.dev/stopped';

const claimsOf = (pod: Pick<Pod, 'spec'> | undefined) => [
  ...podReferences({ metadata: {}, spec: pod?.spec } as Pod).claims,
];

export const otherWorkloadsOf = ({ own }: ReleaseSide) => own.filter((one) => !isSet(one));

export function isStopped(workload: KubernetesObject): boolean {
  if (workload.kind === 'CronJob') return (workload as CronJob).spec?.suspend === true;
  if (workload.kind === 'Deployment') return (workload as AnySet).spec?.replicas === 0;
  return podTemplateOf(workload)?.spec?.nodeSelector?.[STOPPED_LABEL] !== undefined;
}

/** Stops the workload, or starts its namesake in the other cluster as this one runs. */
export function switchCommandOf(workload: KubernetesObject, isOn: boolean): Command {
  const place = [workloadWordOf(workload), '-n', namespaceOf(workload)];
  if (workload.kind === 'Deployment') {
    const replicas = isOn ? ((workload as AnySet).spec?.replicas ?? 1) : 0;
    return commandOf('kubectl', 'scale', ...place, `--replicas=${replicas}`);
  }
  const spec =
    workload.kind === 'CronJob'
      ? { suspend: !isOn }
      : { template: { spec: { nodeSelector: { [STOPPED_LABEL]: isOn ? null : 'true' } } } };
  return commandOf('kubectl', 'patch', ...place, '--type', 'merge', '-p', JSON.stringify({ spec }));
}

export interface ForeignClaim {
  readonly claim: string;
  /** The object of the release that uses it, such as `deployment/web`. */
  readonly user: string;
  /** Undefined for a user that Ordinal has no command to stop. */
  readonly workload?: KubernetesObject;
  readonly isInUse: boolean;
  /** The pods that have it mounted, and are deleted when their workload stops. */
  readonly pods: readonly string[];
}

/** The PVCs with data that the release uses, but none of its sets. */
export function foreignClaimsOf(side: ReleaseSide): ForeignClaim[] {
  const { own, sets, pods, claims, revision } = side;
  const renderedOwnerOf = (object: KubernetesObject) =>
    revision?.objects.find((rendered) => {
      const { kind, name } = controllerOf(object) ?? { kind: object.kind, name: nameOf(object) };
      return !isSet(rendered) && rendered.kind === kind && nameOf(rendered) === name;
    });
  const running = pods.filter((pod) => !isTerminal(pod));
  const ofSet = (set: AnySet) => [
    ...ordinalsOf(set).flatMap((ordinal) => claimNames(set, ordinal)),
    ...claimsOf(set.spec?.template),
  ];
  const uses = [
    ...otherWorkloadsOf(side).map((workload) => ({
      names: claimsOf(podTemplateOf(workload)),
      owner: workload,
      workload,
    })),
    // An operator runs these for an object of the release.
    ...sets.map((set) => ({ names: ofSet(set), owner: renderedOwnerOf(set) })),
    ...running.map((pod) => ({ names: claimsOf(pod), owner: renderedOwnerOf(pod) })),
  ];
  const moved = new Set(own.filter(isSet).flatMap(ofSet));
  return claims.flatMap((pvc) => {
    const claim = nameOf(pvc);
    const use = uses.find(({ names, owner }) => owner && names.includes(claim));
    if (!use || moved.has(claim) || pvc.status?.phase === 'Pending') return [];
    const workload = 'workload' in use ? use.owner : undefined;
    const users = running.filter((pod) => claimsOf(pod).includes(claim));
    const isInUse = (!!workload && !isStopped(workload)) || users.length > 0;
    const lasting = users.filter((pod) => controllerOf(pod)?.kind !== 'Job').map(nameOf);
    return {
      claim,
      user: workloadWordOf(use.owner!),
      isInUse,
      pods: lasting,
      ...(workload && { workload }),
    };
  });
}

const imagesOf = (set: AnySet) =>
  podSpecsOf(set)
    .flatMap(containersOf)
    .map(({ image }) => image)
    .join();

/**
 * The sets that Helm would change if it applied the deployed revision again, because they were
 * scaled, converted or given other images or StorageClasses without Helm.
 */
export function driftedSetsOf({ sets, revision }: ReleaseSide): string[] {
  const classesOf = ({ spec }: AnySet) =>
    (spec?.volumeClaimTemplates ?? []).map((claim) => claim.spec?.storageClassName).join();
  const drifted = (revision?.objects ?? []).filter(isSet).filter((rendered) => {
    const live = sets.find((set) => nameOf(set) === nameOf(rendered));
    const { replicas = live?.spec?.replicas } = rendered.spec ?? {};
    if (!live) return replicas !== 0;
    return (
      live.kind !== rendered.kind ||
      live.spec?.replicas !== replicas ||
      imagesOf(live) !== imagesOf(rendered) ||
      classesOf(live) !== classesOf(rendered)
    );
  });
  return drifted.map(nameOf);
}
