// Some machines can't sandbox pods. What fails there may work elsewhere, so the machine is named.
import type { Pod } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { Facts } from './facts.ts';
import type { Command } from './command.ts';
import type { Reason } from './reason.ts';

const doctor: Command = { program: 'ordinal', args: ['doctor'] };

const CAUSED_BY_MACHINE = ['ContainerCrashes', 'ContainerRefused', 'ImageNotPulled'];

/** Adds the missing sandbox as a possible cause of the reason, where that applies. */
export function suspectMachine(reason: Reason, pod: Pod, { nodes }: Facts): Reason {
  const node = nodes?.find((candidate) => nameOf(candidate) === pod.spec?.nodeName);
  const sandbox = findCondition(node?.status?.conditions, 'ordinal.dev/SandboxAvailable');
  if (!node || sandbox?.status !== 'False' || !CAUSED_BY_MACHINE.includes(reason.reason))
    return reason;
  const how =
    `the machine may be the cause: ${nameOf(node)} runs pods as plain ` +
    'processes, without images and mounts. To find out how to enable ' +
    'containers, run this on that machine:';
  return { ...reason, opens: [...reason.opens, { how, commands: [doctor] }] };
}
