// Replicas that replay their primary's log. One that is ahead of the primary, or needs a log that
// the primary has removed, never follows it again, and has to be cloned anew. Pure.
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { claimName, ordinalsOf, podNameOf } from '../../../core/api/ordinal/members.ts';
import { commandOf, type Command } from '../../../core/base/pure/command.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import { databasesOfSet } from './databases-of-set.ts';
import { membershipOf } from './membership.ts';

/** Operators and managers such as Patroni repair their replicas, and Redis copies all keys. */
export const replaysLog = (set: AnySet, objects: readonly KubernetesObject[]) =>
  !controllerOf(set) &&
  databasesOfSet(set).some(({ peers }) => peers.strandedReplica) &&
  !membershipOf(set, objects).coordination;

/** Deletes the PVCs that the servers of these members mount, and their pods. Empty without PVCs. */
export function cloneCommands(set: AnySet, ordinals = ordinalsOf(set)): Command[] {
  const mounted = serversOfPod(set.spec?.template.spec ?? {})
    .flatMap(({ container }) => container.volumeMounts ?? [])
    .map(({ name }) => name);
  const claims = (set.spec?.volumeClaimTemplates ?? [])
    .map(nameOf)
    .filter((template) => mounted.includes(template))
    .flatMap((template) => ordinals.map((ordinal) => claimName(template, set, ordinal)));
  if (claims.length === 0) return [];
  const pods = ordinals.map((ordinal) => podNameOf(set, ordinal));
  const place = ['-n', namespaceOf(set)];
  return [
    commandOf('kubectl', 'delete', 'pvc', ...claims, ...place, '--wait=false'),
    commandOf('kubectl', 'delete', 'pod', ...pods, ...place),
  ];
}
