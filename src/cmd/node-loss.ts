// Tells a user who has just broken a node what will happen to its pods, and when.
import type { Pod } from '../core/api/generated/types.ts';
import { controllerOf, nameOf } from '../core/api/meta/object.ts';
import { pods } from '../core/api/resources.ts';
import type { Client } from '../core/client/client.ts';

/**
 * The default of `--node-monitor-grace-period`. Only the server knows whether it uses another
 * value.
 */
const SILENCE_S = 50;
/** The toleration that admission adds to pods that specify none. */
const TOLERATION_S = 300;
const UNREACHABLE = 'node.kubernetes.io/unreachable';
const NAMED_MAX = 5;

const SETS = ['StatefulSet', 'OrdinalSet'];

/** Returns lines that predict what happens to the pods of an unreachable node. */
export async function forecastNodeLoss(client: Client, node: string): Promise<string[]> {
  const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${node}` });
  const all = items.filter((pod) => controllerOf(pod)?.kind !== 'DaemonSet');
  if (all.length === 0) return ['  no pods were running on the node'];
  const members = all.filter((pod) => SETS.includes(controllerOf(pod)?.kind ?? ''));
  return [
    `  after --node-monitor-grace-period (${SILENCE_S} s by default), the node and these ` +
      `pods become not ready: ${listed(all)}`,
    `  ${toleration(all)} s later, the pods are evicted, and Deployments create replacements on other nodes`,
    ...(members.length > 0 ? [`  ${keptText(members)}`] : []),
  ];
}

const keptText = (members: readonly Pod[]) =>
  'pods of StatefulSets and OrdinalSets are not replaced while they may still be ' +
  `running: ${listed(members)}`;

function listed(all: readonly Pod[]): string {
  const names = all.slice(0, NAMED_MAX).map(nameOf).join(', ');
  return all.length > NAMED_MAX ? `${names} and ${all.length - NAMED_MAX} more` : names;
}

function toleration(all: readonly Pod[]): number {
  const seconds = all.flatMap(({ spec }) =>
    (spec?.tolerations ?? [])
      .filter(({ key }) => key === UNREACHABLE)
      .flatMap(({ tolerationSeconds }) => tolerationSeconds ?? []),
  );
  return seconds.length > 0 ? Math.min(...seconds) : TOLERATION_S;
}
