// A Galera cluster whose members all stop starts again only from one that is safe to bootstrap. A
// backup of a running cluster has none.
import { titleOf, isControlledBy, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { memberClaimParts, ordinalsOf, podNameOf } from '../../../core/api/ordinal/members.ts';
import { quoted, quotedCommand } from '../../../core/base/pure/command.ts';
import { asWarning, type Concern } from '../../../core/base/pure/concern.ts';
import { type Client } from '../../../core/client/client.ts';
import { listPods } from '../../../core/client/list-pods.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { GALERA } from '../../catalog/plan/clustering/galera.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { MYSQL } from '../../catalog/plan/databases/mysql.ts';
import {
  bootstrapCommands,
  GALERA_STATE_FILE,
  NEW_CLUSTER_OPTION,
  parseGaleraState,
} from '../../catalog/plan/galera.ts';
import { databasesOfSet } from '../../members/plan/databases-of-set.ts';
import { memberSettingsOf } from '../../members/plan/member-settings.ts';
import { readSettingObjects } from '../../members/setting-objects.ts';
import { type RestoredWorkload } from '../steps.ts';

type MemberState = ReturnType<typeof parseGaleraState> & { readonly pod: string };

export async function checkBootstrap(
  client: Client,
  restored: RestoredWorkload,
): Promise<Concern[]> {
  const { object: set, claims } = restored;
  if (!isSet(set)) return [];
  if (!databasesOfSet(set).some(({ protocol }) => protocol === MYSQL.protocol)) return [];
  const { programs } = memberSettingsOf(set, await readSettingObjects(client, set));
  if (!programs.includes(GALERA)) return [];
  const pods = await listPods(client, namespaceOf(set));
  const ready = pods.filter((pod) => isControlledBy(pod, set) && isUp(pod)).map(nameOf);
  const stopped = claims.map((claim) => podOf(claim, set));
  // A member that keeps running keeps the cluster, and the others join it.
  if (ready.some((pod) => !stopped.includes(pod))) return [];
  const states = await statesIn(set, restored);
  const safe = states.find(({ isSafeToBootstrap }) => isSafeToBootstrap)?.pod;
  const object = titleOf(set);
  if (safe) {
    const obstacle = orderObstacle(set, safe);
    const message = `only ${safe} can bootstrap the Galera cluster of ${object}${obstacle}`;
    return obstacle ? [asWarning('galera-order', message, { object })] : [];
  }
  const reason = `the Galera cluster of ${object} will not start by itself: all its members are stopped, and none in the backup is safe to bootstrap`;
  const remedy = bootstrapStep(set, states);
  const warning = asWarning('galera-stopped', reason, { object, remedy });
  const isLoss = ready.length > 0 && !restored.isUndoOrResumed(pods);
  return isLoss ? [{ ...warning, severity: 'loss' }, warning] : [warning];
}

/** Undefined for a member that does not run, and for a PVC that is not a member's own. */
function podOf(claim: string, set: AnySet): string | undefined {
  const ordinals = ordinalsOf(set).filter((one) => !set.spec?.ordinals?.offline?.includes(one));
  const own = memberClaimParts(claim, set)?.ordinal ?? (ordinals.length === 1 && ordinals[0]);
  const ordinal = ordinals.find((one) => `${one}` === `${own}`);
  return ordinal === undefined ? undefined : podNameOf(set, ordinal);
}

async function statesIn(set: AnySet, restored: RestoredWorkload): Promise<MemberState[]> {
  const states: MemberState[] = [];
  const isState = (path: string) => path.split('/').at(-1) === GALERA_STATE_FILE;
  for (const claim of restored.claims) {
    const pod = podOf(claim, set);
    const path = pod && (await restored.findFile(claim, isState));
    if (!pod || !path) continue;
    const state = parseGaleraState(await restored.readText(claim, path));
    states.push({ ...state, pod });
    if (state.isSafeToBootstrap) break;
  }
  return states;
}

const firstPodOf = (set: AnySet) => podNameOf(set, ordinalsOf(set)[0] ?? 0);

/** The members before it never become ready without it. */
function orderObstacle(set: AnySet, pod: string): string {
  if (pod === firstPodOf(set) || set.spec?.podManagementPolicy === 'Parallel') return '';
  const why = quotedCommand('ordinal', 'why', '-n', namespaceOf(set));
  return `, but it gets a pod only with podManagementPolicy: Parallel. If the cluster stays down, ${why} shows how to set that`;
}

function bootstrapStep(set: AnySet, states: readonly MemberState[]): string {
  const first = firstPodOf(set);
  const highest = Math.max(-1, ...states.map(({ seqno }) => seqno));
  const latest = states.filter(({ seqno }) => seqno === highest).map(({ pod }) => pod);
  const pod = latest.includes(first) ? first : (latest[0] ?? first);
  const commands = bootstrapCommands(podWorkloadOf(set), pod)?.bootstrap ?? [];
  const why = quotedCommand('ordinal', 'why', '-n', namespaceOf(set));
  const choice =
    highest < 0
      ? `The backup records no seqno. If another member refuses to join because it has a higher one, bootstrap from that member, as ${why} shows`
      : `It has the highest seqno in the backup`;
  return `once the data is restored and ${pod} runs, bootstrap the cluster from it with ${quoted(...commands)}. ${choice}${orderObstacle(set, pod)}. ${NEW_CLUSTER_OPTION}`;
}
