// Names the running pods that have read a password which a restore replaces, with the commands that
// restart them. Pure.
import type { Pod, Secret } from '../../../../../core/api/generated/types.ts';
import {
  controllerOf,
  isControlledBy,
  isTerminating,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../../../core/api/ordinal/any-set.ts';
import { commandOf, quoted } from '../../../../../core/base/pure/command.ts';
import { warningOf, type Warning } from '../../../../../core/base/pure/warning.ts';
import { abbreviatedList } from '../../../../../core/volume-copy/plan/tar-messages.ts';
import { isTemporaryObject } from '../../../objects/stored-objects.ts';
import { usedKeys } from '../../plan/password-keys.ts';
import { belongsTo } from '../await-members.ts';

interface Readers {
  readonly secret: Secret;
  readonly keys: readonly string[];
  readonly pods: readonly Pod[];
  readonly workloads: readonly KubernetesObject[];
}

/** A mounted file counts too: the kubelet updates it, but few programs read it again. */
export function outdatedPodsWarning(readers: Readers): Warning | undefined {
  const { secret, keys, workloads } = readers;
  const pods = readers.pods
    .filter((pod) => pod.status?.phase === 'Running')
    .filter((pod) => !isTerminating(pod) && !isTemporaryObject(pod))
    .filter(({ spec }) => usedKeys(spec!, [secret]).some(({ key }) => keys.includes(key)));
  if (pods.length === 0) return undefined;
  const place = ['-n', namespaceOf(secret)];
  const rolled = workloads.filter(canRollOut).filter((one) => pods.some((pod) => owns(one, pod)));
  const rest = pods.filter((pod) => !rolled.some((workload) => owns(workload, pod)));
  const deleted = rest.filter(controllerOf).map(nameOf);
  const standalone = rest.filter((pod) => !controllerOf(pod)).map(nameOf);
  // `ordinal` asks before it stops a database whose data is not on its PVC.
  const commands = [
    ...rolled.map((workload) => {
      const word = `${workload.kind.toLowerCase()}/${nameOf(workload)}`;
      const program = isSet(workload) ? 'ordinal' : 'kubectl';
      return commandOf(program, 'rollout', 'restart', word, ...place);
    }),
    ...(deleted.length > 0 ? [commandOf('ordinal', 'delete', 'pod', ...deleted, ...place)] : []),
  ];
  const steps = [
    ...(commands.length > 0 ? [`run ${quoted(...commands)}`] : []),
    ...(standalone.length > 0
      ? [`delete and recreate pod ${standalone.join(', ')}, which no controller owns`]
      : []),
  ];
  return warningOf(
    'outdated-password',
    `these running pods have the other password from Secret ${nameOf(secret)} until they restart: ${abbreviatedList(pods.map(nameOf))}`,
    `After the restore, ${steps.join(', and ')}`,
  );
}

const owns = (workload: KubernetesObject, pod: Pod) =>
  isControlledBy(pod, workload) || (workload.kind === 'Deployment' && belongsTo(workload, pod));

/** Whether `rollout restart` reaches all pods. An operator would undo it. */
function canRollOut(workload: KubernetesObject): boolean {
  const { paused, updateStrategy: strategy } = (workload as AnySet).spec ?? {};
  const holdsBack = paused || strategy?.type === 'OnDelete' || strategy?.rollingUpdate?.partition;
  return workload.apiVersion.startsWith('apps') && !holdsBack && !controllerOf(workload);
}
