// Finds data that is deleted with its pod.
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { unmountedText } from '../../../../core/api/ordinal/unmounted-templates.ts';
import {
  isGuessOfLatest,
  directoriesOffPvc,
  locateVolume,
  outlivesPod,
  unmountedTemplatesOf,
  type Directory,
} from '../../../catalog/plan/data/data-directories.ts';
import {
  checkAdvice,
  isGuess,
  locationText,
  lossText,
  mountAdvice,
} from '../../../catalog/plan/data/data-outside.ts';
import { serversIn, type DatabaseContainer } from '../../../catalog/plan/data/servers.ts';
import { allContainers, type Workload } from '../../../catalog/plan/data/workload.ts';
import { ephemeralStorageOf } from '../../../catalog/plan/ephemeral-resources.ts';
import { emptyDirWarning } from '../../../owners/plan/replaced-empty-dirs.ts';
import type { Application } from '../application.ts';
import type { Change, Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { listText } from '../object-names.ts';

export const dataNotOnPvc: Rule = (change) => lostData(change, false);

/** For workloads that are not about to be applied, but run in a cluster. */
export const runningDataNotOnPvc: Rule = (change) => lostData(change, true);

const lostData = ({ before, after, live }: Change, isOfCluster: boolean): Problem[] => [
  ...[...after.workloads].flatMap(([identity, workload]) => {
    const old = before.workloads.get(identity);
    const lostNow = old && losesDirectory(old, workload, before);
    const isOfPresentPods = !!old && !editsMounts(old, workload);
    const outside = lostWithPod(workload, after, { hasRun: isOfCluster });
    const standing = outside ? { ...outside, isOfPresentPods } : unmounted(workload);
    if (lostNow) return { ...lostInUpgrade(lostNow, workload, standing), isOfPresentPods };
    if (!old) return standing ?? [];
    const stored: AnySet | undefined = live.get(identity);
    const hasPods = ((stored ? stored.status : old)?.replicas ?? 0) > 0;
    const mounted = hasPods ? mountedLater(old, workload) : undefined;
    return replacedEmptyDir(old, workload, standing) ?? mounted ?? standing ?? [];
  }),
  ...[...after.objects.values()].flatMap((object) => withoutStorage(object) ?? []),
];

/** Finds data of a known server that is meant to last, but is lost when the pods are replaced. */
export function losesDirectory(old: Workload, next: Workload, before: Application) {
  const isMeantToStay = old.disks.length + next.disks.length > 0;
  return isMeantToStay && !jsonEqual(old.pod, next.pod)
    ? lostWithPod(old, before, { hasRun: true })
    : undefined;
}

/** Another mount of a ConfigMap or a Secret, or a new sidecar, leaves the files where they are. */
function editsMounts(old: Workload, next: Workload): boolean {
  const storageOf = (workload: Workload, name: string) => {
    const { volumeMounts = [] } = allContainers(workload).find((own) => own.name === name) ?? {};
    return volumeMounts.flatMap(({ name: volume, mountPath, subPath, subPathExpr }) => {
      const source = workload.pod.volumes?.find((own) => own.name === volume);
      if (source?.configMap ?? source?.secret ?? source?.projected) return [];
      const claim = source?.persistentVolumeClaim?.claimName;
      const { storage } = locateVolume(volume, workload);
      return [volume, storage, claim, mountPath, subPath, subPathExpr].join(' ');
    });
  };
  return allContainers(old).some(
    ({ name }) => !jsonEqual(storageOf(old, name).toSorted(), storageOf(next, name).toSorted()),
  );
}

function replacedEmptyDir(old: Workload, { object }: Workload, standing?: Problem) {
  const message = emptyDirWarning(old.object, object);
  if (message === undefined) return undefined;
  const steps = standing?.steps ?? [{ how: 'If the files are not needed, accept this finding.' }];
  const problem = { object, message, steps, isUnchanged: false, losesData: true };
  return { severity: 'warning', ...problem } satisfies Problem;
}

/** Whatever the program is, it has kept the files for that mount in its container until now. */
function mountedLater(old: Workload, next: Workload): Problem | undefined {
  const unused = new Set(unmountedTemplatesOf(old).map(({ volume }) => volume));
  const paths = (next.pod.containers ?? [])
    .flatMap(({ volumeMounts = [] }) => volumeMounts)
    .filter(({ name }) => unused.has(name))
    .map(({ mountPath }) => mountPath);
  if (paths.length === 0) return undefined;
  return {
    severity: 'warning',
    object: next.object,
    message: `No container has mounted the claim template ${listText([...unused])} so far. The upgrade replaces the pods, and their files in ${listText([...new Set(paths)])} are lost. Copy them out first, and copy them back afterwards.`,
    steps: [{ how: 'If the files are not needed, accept this finding.' }],
    isUnchanged: false,
    losesData: true,
  };
}

function lostWithPod(
  workload: Workload,
  application: Application,
  { hasRun = false } = {},
): Problem | undefined {
  const isLost = (directory: Directory) =>
    !outlivesPod(directory) && !(hasRun && isGuessOfLatest(directory));
  const problems = serversIn(workload, application).flatMap((server) => {
    const lost = directoriesOffPvc(server).find(isLost);
    return lost ? lostDirectory(lost, server) : [];
  });
  return problems[0];
}

/**
 * Reports that the upgrade loses data which the previous version kept outside a PVC. The new PVC
 * shows that the data is meant to last, so this does not count as an unchanged warning.
 */
const lostInUpgrade = (old: Problem, { object }: Workload, standing?: Problem): Problem => ({
  ...old,
  object,
  message: `In the previous version, ${old.message} Copy the data out of the pods before they are replaced for this upgrade.`,
  steps: [{ how: 'Take a dump now, and load it after the upgrade.' }, ...(standing?.steps ?? [])],
  isUnchanged: false,
  losesData: true,
});

function lostDirectory(directory: Directory, server: DatabaseContainer): Problem {
  const outside = { directory, server, isCertain: !isGuess(directory, server) };
  const check = checkAdvice(outside);
  const mount = mountAdvice(outside);
  const advice = check
    ? `First ${check}. If that is not on a PVC, ${mount}.`
    : `${mount[0]!.toUpperCase()}${mount.slice(1)}.`;
  return {
    severity: 'warning',
    object: server.workload.object,
    message: `${locationText(outside)}. ${lossText(outside)}`,
    steps: [{ how: `${advice} ${DUMP_FIRST}` }],
    directory: directory.content === 'files' ? undefined : directory.path,
    scenarios: ['restart'],
  };
}

const DUMP_FIRST = 'If it already runs, copy its data out before its pod is replaced.';

function unmounted(workload: Workload): Problem | undefined {
  const names = unmountedTemplatesOf(workload).map(({ volume }) => volume);
  if (names.length === 0) return undefined;
  return {
    severity: 'warning',
    object: workload.object,
    message: unmountedText(listText(names)),
    steps: [{ how: `Add it to the volumeMounts of the container with the data. ${DUMP_FIRST}` }],
    scenarios: ['restart'],
  };
}

function withoutStorage(object: KubernetesObject): Problem | undefined {
  const found = ephemeralStorageOf(object);
  return (
    found && {
      severity: 'warning',
      object,
      message: `${found.name} keeps its files on a volume that is deleted with the pod, because ${found.why}.`,
      steps: [{ how: `${found.advice} ${DUMP_FIRST}` }],
    }
  );
}
