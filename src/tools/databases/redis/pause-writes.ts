// For a move: keeps a primary from acknowledging writes while its replicas stop. It may outlast
// them, and Sentinels without a PVC may choose one of them as the primary afterwards.
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { knownObjectsOf } from '../../catalog/plan/data/known-objects.ts';
import { serversIn } from '../../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { readSettingObjects } from '../../members/setting-objects.ts';
import { lookAtContainer, withNamedFiles, type RedisContainer } from './redis-container.ts';
import { openSession, type RedisSession } from './redis-session.ts';

/** The pause has to last from now until the kubelet kills the pod. */
const MARGIN_SECONDS = 30;
/** A replica reports its offset once a second, and gets five seconds. */
const CHECK_MS = 200;
const CHECKS_MAX = 25;
const UNASKED = 'its Redis could not be asked';

/** Leaves other programs and replicas alone. It throws only if the operation is aborted. */
export async function pauseWrites(
  cluster: OpenCluster,
  pod: Pod,
  { signal, warn }: OperationContext,
): Promise<void> {
  const pauseMs = 1000 * ((pod.spec?.terminationGracePeriodSeconds ?? 30) + MARGIN_SECONDS);
  const settings = await readSettingObjects(cluster.client, pod).catch(() => []);
  for (const server of serversIn(podWorkloadOf(pod), knownObjectsOf(settings))) {
    if (server.database.protocol?.name !== 'redis') continue;
    const cause = await pauseServers({ cluster, pod, server, signal }, pauseMs);
    if (cause === undefined) continue;
    warn(
      `if pod ${nameOf(pod)} is the primary, its replicas may lack its last writes, because ${cause}`,
      `check that it is the primary again afterwards`,
    );
  }
}

async function pauseServers(given: RedisContainer, pauseMs: number): Promise<string | undefined> {
  const look = await lookAtContainer(given);
  if (!look) return UNASKED;
  const target = { ...given, isBare: look.isBare };
  let cause: string | undefined;
  for (const process of look.servers) {
    const sources = await withNamedFiles(target, look.sources);
    const session = await openSession(target, { process, sources });
    const own =
      typeof session === 'string' ? UNASKED : await pausePrimary(session, pauseMs, target.signal);
    cause ??= own;
  }
  return cause;
}

/** Returns why the replicas of a primary may lack some of its writes, if they may. */
export async function pausePrimary(
  session: Pick<RedisSession, 'first' | 'send'>,
  pauseMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  // A paused replica would no longer apply what its primary sends.
  if (session.first.info.get('role') !== 'master') return undefined;
  let answer = await session.send([`CLIENT PAUSE ${pauseMs} WRITE`]);
  if (answer?.replies.startsWith('ERROR')) return 'its Redis refuses `CLIENT PAUSE`';
  for (let check = 0; answer && check < CHECKS_MAX; check++) {
    const written = Number(answer.info.get('master_repl_offset'));
    const replicas = [...answer.info].filter(([field]) => /^slave\d+$/.test(field));
    if (replicas.every(([, state]) => Number(/offset=(\d+)/.exec(state)?.[1]) >= written))
      return undefined;
    await sleep(systemClock, CHECK_MS, signal);
    answer = await session.send([]);
  }
  return answer ? 'they lag' : UNASKED;
}
