// Waits until the volumes have grown, and reports each change. One round is two requests, however
// many members the set has.
import { namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { monotonicMs } from '../../core/base/clock.ts';
import { listPods } from '../../core/client/list-pods.ts';
import { poll } from '../../core/client/poll.ts';
import type { ExpandOptions } from './expand-options.ts';
import type { Expansion } from './plan/expansion.ts';
import { growthsOf, growthText, isAwaited, type Growth } from './plan/growth.ts';
import { listClaims } from './read-expansion.ts';

/** Returns the last state of each PVC that still exists, also after the timeout. */
export async function awaitGrowth(expansion: Expansion, options: ExpandOptions): Promise<Growth[]> {
  const { client, clock, timeoutMs, signal, report } = options;
  const namespace = namespaceOf(expansion.target);
  const seen = new Map<string, { text: string; state: string; atMs: number }>();
  const look = async () => {
    const [all, pods] = await Promise.all([
      listClaims(client, namespace),
      listPods(client, namespace),
    ]);
    const byUid = new Map(all.map((claim) => [uidOf(claim), claim]));
    const claims = expansion.claims.flatMap((claim) => byUid.get(uidOf(claim)) ?? []);
    const growths = growthsOf(claims, { pods, size: expansion.size });
    for (const growth of growths) {
      const last = seen.get(uidOf(growth.claim));
      const { state } = growth;
      const text = growthText(growth);
      if (text !== last?.text) report(`${text}.`);
      const atMs = state === last?.state ? last.atMs : monotonicMs(clock);
      seen.set(uidOf(growth.claim), { text, state, atMs });
    }
    return growths;
  };
  const sinceMs = ({ claim }: Growth) => monotonicMs(clock) - seen.get(uidOf(claim))!.atMs;
  const isDone = (growths: Growth[]) => !growths.some((one) => isAwaited(one, sinceMs(one)));
  return (await poll(look, isDone, { clock, timeoutMs, ...(signal && { signal }) })).last;
}
