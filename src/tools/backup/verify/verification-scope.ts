// Chooses what of an application a verification starts, and where its command runs. Pure.
import { overrideVariantsOf, namedPodTemplatesOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { Deployment, LabelSelector } from '../../../core/api/generated/types.ts';
import { groupKindOf, apiGroupOf } from '../../../core/api/meta/group-kind.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { isSet } from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { isSetName, type SetName } from '../objects/set-name.ts';
import { workloadObjects } from '../objects/set-objects.ts';
import { isExternalName, isWorkload, isolationLeakOf } from '../restore/isolated/trial-copy.ts';
import type { ObjectToRestore } from '../restore/objects/restore-selection.ts';

export interface VerificationScope {
  readonly wanted: readonly ObjectToRestore[];
  /** The sets and Deployments that have to work. */
  readonly workloads: readonly KubernetesObject[];
  /** The workloads in whose pods the command runs. */
  readonly checked: readonly KubernetesObject[];
  /** These pods have Roles, so they use the API server. */
  readonly apiUsers: readonly LabelSelector[];
  /**
   * The objects that a real restore would run but the verification does not start, such as `CronJob
   * report`.
   */
  readonly notStarted: readonly string[];
  /** The PVCs with data that none of the workloads uses. */
  readonly unused: readonly ObjectToRestore[];
}

const shortTitle = (object: KubernetesObject) => `${object.kind} ${nameOf(object)}`;
const isBinding = ({ object }: ObjectToRestore) => object.kind === 'RoleBinding';
const isCustom = (object: KubernetesObject) =>
  apiGroupOf(object).includes('.') && !apiGroupOf(object).endsWith('.k8s.io');
const hasPods = (object: KubernetesObject) =>
  isSet(object)
    ? runningOrdinalsOf(object).length > 0
    : (object as Deployment).spec?.replicas !== 0;

/** Throws OrdinalError `ORD_BACKUP_WHAT` if `runIn` names none of the workloads. */
export function verificationScopeOf(
  all: readonly ObjectToRestore[],
  subject: SetName,
  runIn?: string,
): VerificationScope {
  const isOfSets = isSetName(subject) || !!subject.custom;
  const candidates = all
    .filter(({ object }) => (isOfSets ? isSet(object) : isWorkload(object)) && hasPods(object))
    .map((object) => withNeeds(object, all));
  // A workload without data that uses the API server or its node is not started, because it is a
  // controller or an agent.
  const started = candidates.filter(
    ({ hasData, needs }) =>
      isOfSets || hasData || !(needs.some(isBinding) || isolationLeakOf(needs)),
  );
  const needed = new Set(started.flatMap(({ needs }) => needs));
  const wanted = all.filter((entry) =>
    groupKindOf(entry.object) === '/Service'
      ? !isExternalName(entry.object)
      : isOfSets || needed.has(entry),
  );
  const left = all.filter((entry) => !wanted.includes(entry));
  const workloads = started.map(({ object }) => object);
  const withData = started.filter(({ hasData }) => hasData).map(({ object }) => object);
  const usual = isOfSets || withData.length === 0 ? workloads : withData;
  const bound = started.filter(({ needs }) => needs.some(isBinding));
  const selectors = bound.map(({ object }) => (object as Deployment).spec?.selector ?? {});
  return {
    wanted,
    workloads,
    checked: runIn === undefined ? usual : named(runIn, workloads),
    apiUsers: isOfSets && all.some(isBinding) ? [{}] : selectors,
    notStarted: left
      .map(({ object }) => object)
      .filter(
        (object) =>
          namedPodTemplatesOf(object).length > 0 || isCustom(object) || isExternalName(object),
      )
      .map(shortTitle),
    unused: left.filter(({ volume }) => volume),
  };
}

function withNeeds({ object, earlier }: ObjectToRestore, all: readonly ObjectToRestore[]) {
  const objects = all.map((one) => one.object);
  const versions = isSet(object)
    ? [object, ...(earlier ?? [])].flatMap(overrideVariantsOf)
    : [object];
  const own = new Set(versions.flatMap((version) => workloadObjects(objects, version)));
  const needs = all.filter((candidate) => own.has(candidate.object));
  return { object, needs, hasData: needs.some(({ volume }) => volume) };
}

function named(word: string, workloads: readonly KubernetesObject[]): KubernetesObject[] {
  const types: Record<string, string> = { StatefulSet: 'sts', OrdinalSet: 'oset' };
  const wordOf = (object: KubernetesObject) =>
    `${types[object.kind] ?? 'deploy'}/${nameOf(object)}`;
  const found = workloads.filter((object) => wordOf(object) === word);
  if (found.length > 0 || workloads.length === 0) return found;
  throw new OrdinalError('ORD_BACKUP_WHAT', `--run-in ${word} names no workload of the copy`, {
    action: `specify ${abbreviatedList(workloads.map(wordOf), ' or ')}`,
  });
}
