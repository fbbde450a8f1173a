// Forecasts how a new or changed PodDisruptionBudget interacts with existing PDBs on the same pods.
import type { PodDisruptionBudget } from '../../core/api/generated/types.ts';
import { controllerOf, nameOf, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { podDisruptionBudgets, pods } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { budgetSelectsLabels } from '../../core/workload/plan/budgets.ts';
import { withText, type Note } from './plan/reason.ts';
import { notesOnBudgets, notesOnOverlap } from './plan/sets/explain-budgets.ts';

/** Resources that are forbidden or not served produce no note. */
export async function notesOnNewBudget(
  client: Client,
  wanted: PodDisruptionBudget,
): Promise<Note[]> {
  const place = { namespace: namespaceOf(wanted) };
  const [stored, podList, sets] = await Promise.all([
    listAll(client.resource(podDisruptionBudgets), place).catch(ignoring(isNotFoundOrForbidden)),
    listAll(client.resource(pods), place).catch(ignoring(isNotFoundOrForbidden)),
    listAll(client.resource(ordinalSets), place).catch(ignoring(isNotFoundOrForbidden)),
  ]);
  const budgets = [
    wanted,
    ...(stored?.items ?? []).filter((budget) => nameOf(budget) !== nameOf(wanted)),
  ];
  const all = podList?.items ?? [];
  const selected = all.filter(({ metadata }) => budgetSelectsLabels(wanted, metadata.labels));
  const ofSets = (sets?.items ?? []).flatMap((set) => {
    const members = all.filter((pod) => controllerOf(pod)?.uid === uidOf(set));
    if (!members.some((pod) => selected.includes(pod))) return [];
    const notes = notesOnBudgets({ set, pods: members, budgets });
    return notes.map((note) => withText(note, (text) => `${text} (OrdinalSet ${nameOf(set)})`));
  });
  const others = selected.filter((pod) => controllerOf(pod)?.kind !== ordinalSets.kind);
  return [...ofSets, ...notesOnOverlap(others, budgets)];
}
