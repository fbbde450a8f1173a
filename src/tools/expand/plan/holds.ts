// The reasons for which a set keeps its claim template, although its PVCs are expanded.
import type { Pod } from '../../../core/api/generated/types.ts';
import {
  isControlledBy,
  isObserved,
  isTerminating,
  nameOf,
  namespaceOf,
} from '../../../core/api/meta/object.ts';
import { reportedStall } from '../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { podNameOf, runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { revisionOf } from '../../../core/api/ordinal/pod-identity.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import type { OwnerMark } from '../../owners/plan/owner-marks.ts';
import { isSuspended, suspendCommands, type Owner } from '../../owners/plan/suspension.ts';
import type { Obstacle } from './expansion.ts';
import { titleOfTarget } from './refusals.ts';

/** The Argo CD Applications and Flux objects that apply the set or the PVC. */
export interface Deployers {
  readonly found: readonly Owner[];
  /** Their objects are not in this cluster, as with an Argo CD that manages several. */
  readonly absent: readonly OwnerMark[];
  /** The user says that those whose state is unknown are suspended. */
  readonly assumeSuspended: boolean;
}

export interface ActiveDeployers {
  readonly titles: string;
  /** How to suspend them and run the command again, as an order that ends with a line break. */
  readonly suspension: string;
}

/** Undefined if all are suspended. One whose state cannot be read counts as active. */
export function activeDeployers(deployers: Deployers): ActiveDeployers | undefined {
  const { found, assumeSuspended } = deployers;
  const here = found.filter((owner) => (owner.live ? !isSuspended(owner) : !assumeSuspended));
  const absent = assumeSuspended ? [] : deployers.absent;
  const titles = [
    ...here.map(({ title }) => title),
    ...absent.map(({ tool, kind, name }) => `${tool} ${kind} ${name}`),
  ].join(' and ');
  if (titles === '') return undefined;
  const isUnknown = absent.length > 0 || here.some(({ live }) => !live);
  const again = isUnknown
    ? 'run this command again with --assume-suspended, because its state cannot be read here'
    : 'run this command again';
  const commands = here.length > 0 ? `:${suspendCommands(here)}` : '.\n';
  return { titles, suspension: `suspend it, and ${again}${commands}` };
}

/** Why the claim template cannot be changed now without harm. */
export function templateHold(set: AnySet, pods: readonly Pod[]): Obstacle | undefined {
  const title = titleOfTarget(set);
  const object = [`${set.kind.toLowerCase()}/${nameOf(set)}`, '-n', namespaceOf(set)];
  const held = (reason: string, until: string) => ({
    message: `${title} keeps the old size in its claim template, because ${reason}`,
    action: `keep the old size in the values or the manifest for now, and run this command again when ${until}; see ${quotedCommand('ordinal', 'why', ...object)}`,
  });
  if (set.kind === 'OrdinalSet')
    return reportedStall(set) && held('its last edit is stalled', 'you have corrected that edit');
  const [finalizer] = set.metadata.finalizers ?? [];
  if (finalizer !== undefined)
    return held(`its finalizer ${finalizer} would act on its deletion`, 'that has been removed');
  if (!isObserved(set)) return held('its controller has not seen its last change', 'it has');
  const revision = set.status?.updateRevision;
  const updated = new Set(
    pods
      .filter((pod) => isControlledBy(pod, set) && !isTerminating(pod))
      .filter((pod) => revisionOf(pod) === revision)
      .map(nameOf),
  );
  const lacking = runningOrdinalsOf(set)
    .map((ordinal) => podNameOf(set, ordinal))
    .find((name) => !updated.has(name));
  if (lacking === undefined) return undefined;
  return held(
    `${lacking} has no pod of the update revision, and a recreated set would forget its current revision`,
    'every member has such a pod',
  );
}
