// A Galera cluster whose members all stop starts again only from one that is safe to bootstrap. A
// backup of a running cluster has none.
import { isControlledBy, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { memberClaimParts, ordinalsOf, podNameOf } from '../../../core/api/ordinal/members.ts';
import { quoted, quotedCommand } from '../../../core/base/pure/command.ts';
import { asWarning, type Concern } from '../../../core/base/pure/concern.ts';
import { listPods } from '../../../core/client/list-pods.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { titleOf } from '../../backup/objects/stored-objects.ts';
import { findUnfinishedRestores } from '../../backup/plan/unfinished-restore.ts';
import { findStoredFile, readStoredText } from '../../backup/restore/in-place/stored-files.ts';
import type {
  CheckedRestore,
  ReplacedWorkload,
} from '../../backup/restore/precautions/precaution.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { MYSQL } from '../../catalog/plan/databases/mysql.ts';
import {
  bootstrapCommands,
  GALERA_STATE_FILE,
  NEW_CLUSTER_OPTION,
  parseGaleraState,
  runsGalera,
} from '../../catalog/plan/galera.ts';
import { databasesOfSet } from '../../members/plan/databases-of-set.ts';
import { memberSettingsOf } from '../../members/plan/member-settings.ts';
import { readSettingObjects } from '../../members/setting-objects.ts';

type MemberState = ReturnType<typeof parseGaleraState> & { readonly pod: string };

export async function stoppedGalera(restore: CheckedRestore): Promise<Concern[]> {
  const { cluster, backup } = restore;
  const concerns: Concern[] = [];
  for (const { object: set, volumes } of restore.replaced) {
    if (!isSet(set)) continue;
    if (!databasesOfSet(set).some(({ protocol }) => protocol === MYSQL.protocol)) continue;
    const { used } = memberSettingsOf(set, await readSettingObjects(cluster.client, set));
    if (!runsGalera(podWorkloadOf(set), used)) continue;
    const pods = await listPods(cluster.client, namespaceOf(set));
    const ready = pods.filter((pod) => isControlledBy(pod, set) && isUp(pod)).map(nameOf);
    const restored = [...volumes.keys()].map((claim) => podOf(claim, set));
    // A member that keeps running keeps the cluster, and the others join it.
    if (ready.some((pod) => !restored.includes(pod))) continue;
    const states = await statesIn({ set, volumes }, restore);
    const safe = states.find(({ isSafeToBootstrap }) => isSafeToBootstrap)?.pod;
    const obstacle = safe && orderObstacle(set, safe);
    const object = titleOf(set);
    if (obstacle)
      concerns.push(
        asWarning(
          'galera-order',
          `only ${safe} can bootstrap the Galera cluster of ${object}${obstacle}`,
          { object },
        ),
      );
    if (safe) continue;
    const reason = `the Galera cluster of ${object} will not start by itself: all its members are stopped, and none in the backup is safe to bootstrap`;
    const warning = asWarning('galera-stopped', reason, {
      object,
      remedy: bootstrapStep(set, states),
    });
    const isResumed = findUnfinishedRestores({ pods, claims: [] }).some(({ claimNames }) =>
      claimNames.some((claim) => volumes.has(claim)),
    );
    if (ready.length > 0 && !backup.info.previous && !isResumed)
      concerns.push({ ...warning, severity: 'loss' });
    concerns.push(warning);
  }
  return concerns;
}

/** Undefined for a member that does not run, and for a PVC that is not a member's own. */
function podOf(claim: string, set: AnySet): string | undefined {
  const ordinals = ordinalsOf(set).filter((one) => !set.spec?.ordinals?.offline?.includes(one));
  const own = memberClaimParts(claim, set)?.ordinal ?? (ordinals.length === 1 && ordinals[0]);
  const ordinal = ordinals.find((one) => `${one}` === `${own}`);
  return ordinal === undefined ? undefined : podNameOf(set, ordinal);
}

async function statesIn(
  { set, volumes }: Pick<ReplacedWorkload, 'volumes'> & { readonly set: AnySet },
  { backup, work }: CheckedRestore,
): Promise<MemberState[]> {
  const states: MemberState[] = [];
  const isState = (path: string) => path.split('/').at(-1) === GALERA_STATE_FILE;
  for (const [claim, volume] of volumes) {
    const pod = podOf(claim, set);
    const path = pod && (await findStoredFile({ backup, volume }, isState, work));
    if (!pod || !path) continue;
    const state = parseGaleraState(await readStoredText({ backup, volume }, path, work));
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
