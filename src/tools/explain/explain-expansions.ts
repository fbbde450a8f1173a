// Explains an `ordinal expand` that has left its record, because it was killed or still runs.
import { nameOf, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../core/api/meta/status-error.ts';
import { configMaps } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { EXPANSION_LABEL, recordIn } from '../expand/plan/expansion-record.ts';
import { expandCommand } from '../owners/plan/expand-command.ts';
import type { ClusterFacts } from './plan/facts.ts';
import { makeReason, type DerivedExplanation } from './plan/reason.ts';

interface Question {
  readonly client: Client;
  readonly namespace: string | undefined;
  /** The name of one set. */
  readonly name: string | undefined;
}

/** The severity is `down` while the set does not exist. Few readers may list ConfigMaps. */
export async function explainExpansions(
  { client, namespace, name }: Question,
  { sets = [] }: ClusterFacts,
): Promise<DerivedExplanation[]> {
  const selection = { labelSelector: EXPANSION_LABEL, ...(namespace && { namespace }) };
  const list = await listAll(client.resource(configMaps), selection).catch(ignoring(isForbidden));
  return (list?.items ?? []).flatMap((stored): DerivedExplanation[] => {
    const record = recordIn(stored);
    if (!record || (name !== undefined && nameOf(record.set) !== name)) return [];
    const { set, size, volume } = record;
    const live = sets.find(
      (one) =>
        one.kind === set.kind &&
        nameOf(one) === nameOf(set) &&
        namespaceOf(one) === namespaceOf(set),
    );
    const state = !live
      ? `it has deleted the set, so a pod that fails is not replaced. ConfigMap ${nameOf(stored)} has the set's definition`
      : uidOf(live) === uidOf(set)
        ? 'the claim template does not have that size yet'
        : 'the new set may lack its field managers, and may not own its PVCs';
    const reason = makeReason('ExpansionUnfinished', {
      message: `an expansion to ${size} is unfinished: ${state}`,
      opens: 'unless the command is still running, run it again:',
      commands: [expandCommand(set, size, volume)],
    });
    const place = { object: `Expansion/${nameOf(set)}`, namespace: namespaceOf(set) };
    const severity = live ? 'degraded' : 'down';
    return [{ ...place, severity, summary: 'unfinished', waits: [reason], members: [] }];
  });
}
