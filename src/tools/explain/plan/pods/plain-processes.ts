// Warns of volumes that a program may not find, because its pod runs as plain processes.
import { claimNameOf } from '../../../../core/api/core/volume/claims-of-pod.ts';
import {
  mountPathPattern,
  ROOT_VARIABLE,
} from '../../../../core/api/core/volume/mount-path-pattern.ts';
import type { Container, Deployment, Pod } from '../../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { asWarning } from '../../../../core/base/pure/concern.ts';
import type { ClusterFacts } from '../facts.ts';
import type { DerivedExplanation } from '../reason.ts';
import { runsHostPrograms, warningsOfHostPrograms } from './host-programs.ts';
import { warningsOfSharedFolders } from './shared-folders.ts';

/** False until one of its containers has started. */
export const runsAsPlainProcesses = ({ status }: Pod) =>
  [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(
    ({ containerID }) => containerID?.startsWith('process://'),
  );

/** Notes on what the embedded cluster does differently for the object's pods. */
export function withNotesOnMachine(
  object: KubernetesObject,
  explanation: DerivedExplanation,
  facts: ClusterFacts,
): DerivedExplanation {
  const pods = podsWithoutImage(object, facts);
  const own = new Set([
    ...[...new Set(warningsOfSharedFolders(object, facts))].map((text) =>
      asWarning('shared-folder', text),
    ),
    ...warningsOfHostPrograms(pods, facts).map((text) => asWarning('image-not-used', text)),
    ...pods.filter(runsAsPlainProcesses).flatMap(notesOnPod),
  ]);
  return own.size === 0
    ? explanation
    : { ...explanation, notes: [...(explanation.notes ?? []), ...own] };
}

function podsWithoutImage(object: KubernetesObject, { pods }: ClusterFacts): Pod[] {
  if (object.kind === 'Pod') return [object];
  const { spec } = object as Deployment;
  if (!spec?.template) return [];
  return pods
    .filter((pod) => runsAsPlainProcesses(pod) || runsHostPrograms(pod))
    .filter(({ metadata }) => matches(selectorFromObject(spec.selector), metadata.labels));
}

function notesOnPod(pod: Pod): string[] {
  const { initContainers = [], containers = [], volumes = [] } = pod.spec ?? {};
  const claims = volumes.filter((volume) => claimNameOf(pod, volume)).map(({ name }) => name);
  return [...initContainers, ...containers].flatMap((container) =>
    (container.volumeMounts ?? [])
      .filter(({ name, mountPath }) => claims.includes(name) && !leadsTo(container, mountPath))
      .map(
        ({ name, mountPath }) =>
          `the program in container ${container.name} may not find its volume ${name}, and may write outside the PVC: ` +
          `it runs as a plain process, without a mount at ${mountPath}. Pass ${mountPath} to it in an argument or a variable, ` +
          `where Ordinal replaces the path, or set workingDir: ${mountPath} if it uses relative paths`,
      ),
  );
}

function leadsTo(
  { command = [], args = [], env = [], workingDir = '' }: Container,
  mountPath: string,
) {
  const text = [...command, ...args, ...env.map(({ value }) => value), workingDir].join('\n');
  return text.includes(ROOT_VARIABLE) || mountPathPattern([mountPath])?.test(text);
}
