// Determines the state of the move of a group. Without a record, its workloads and PVCs decide,
// because its ConfigMap outlives `helm uninstall`.
import { apiGroupOf } from '../../../core/api/meta/group-kind.ts';
import { controllerOf, uidOf } from '../../../core/api/meta/object.ts';
import { moveRecordOf } from '../../../core/api/ordinal/move-record.ts';
import { readMoveState, refusal, type MoveRequest, type MoveState } from '../move-state.ts';
import { hasGroupContent } from '../plan/group/content.ts';
import { isWorkload } from '../plan/group/workloads.ts';
import { operatedMoveAdvice } from '../plan/operated-recipe.ts';
import { readSet } from '../site.ts';
import { carrierNameOf, isRelease, newCarrier, readContent } from './read-group.ts';

/** Undefined if the release or Deployment that `subject` names has no group in either cluster. */
export async function readGroupState(
  subject: MoveRequest,
): Promise<({ readonly request: MoveRequest } & MoveState) | undefined> {
  const { from, to, name } = subject;
  const request = { ...subject, name: carrierNameOf(name) };
  const carriers = await Promise.all([from, to].map((site) => readSet(site, request.name)));
  if (carriers.some((one) => moveRecordOf(one) !== undefined))
    return { request, ...(await readMoveState(request)) };
  const [source, target] = await Promise.all([readContent(from, name), readContent(to, name)]);
  const [mine, theirs] = [source, target].map(({ objects }) => objects.map(uidOf));
  if (mine!.some((uid) => theirs!.includes(uid)))
    throw refusal(
      `${from.name} and ${to.name} are the same cluster`,
      'choose another context with --to',
    );
  const [owner] = isRelease(name) ? [] : source.objects.filter(isWorkload).map(controllerOf);
  if (owner) {
    const message = `${name.name} belongs to ${owner.kind} ${owner.name}, whose operator would undo each step`;
    throw refusal(message, operatedMoveAdvice(owner.kind, apiGroupOf(owner)));
  }
  if (hasGroupContent(source, source.carrier))
    return { request, type: 'not-begun', set: source.carrier ?? newCarrier(name) };
  if (!hasGroupContent(target, target.carrier)) return undefined;
  return {
    request,
    type: 'arrived',
    set: target.carrier ?? newCarrier(name),
    left: source.carrier,
  };
}
