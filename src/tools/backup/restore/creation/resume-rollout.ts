// Creates a set in the middle of its rollout. Only the controller may write the revisions into the
// status. So the set is created with its old template and no members, and is then updated.
import { titleOf, namespacedName } from '../../../../core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { RESTORED_INVALID } from '../../../../core/api/ordinal/mistakes-policy.ts';
import {
  formatRestoredRevisions,
  RESTORED_REVISIONS,
  UPDATE_REVISION,
} from '../../../../core/api/ordinal/restored-revisions.ts';
import { statefulSets } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { withInvalidSetAnnotation } from '../../objects/invalid-sets.ts';
import type { MemberRevisions } from '../../objects/member-revisions.ts';

/**
 * How long to wait for the controller to record a revision, which it normally does at once. If no
 * controller runs yet, the restore tries again later.
 */
const STATUS_MS_MAX = 10_000;

interface Rollout {
  readonly set: AnySet;
  readonly earlier: readonly AnySet[];
  readonly memberRevisions: MemberRevisions | undefined;
}

export function withoutMembers(earlier: AnySet): AnySet {
  if (!earlier.spec) return earlier;
  const {
    clusters: _clusters,
    minAvailable: _quorum,
    revisionHistoryLimit: _limit,
    stopped: _stopped,
    ...spec
  } = earlier.spec;
  const retention = { ...spec.persistentVolumeClaimRetentionPolicy, whenScaled: 'Retain' };
  return {
    ...earlier,
    spec: { ...spec, replicas: 0, persistentVolumeClaimRetentionPolicy: retention },
  };
}

/**
 * Applies the real spec to a set that was created from `withoutMembers`. Throws OrdinalError
 * `ORD_TIMEOUT`.
 */
export async function resumeRollout(client: Client, rollout: Rollout, work: OperationContext) {
  const { set, memberRevisions } = rollout;
  const { patch, observed } = accessTo(client, set, work);
  // An interrupted run may have started the members already.
  const isEmpty = (await observed()).spec?.replicas === 0;
  const revisions = memberRevisions && isEmpty ? await createRevisions(client, rollout, work) : '';
  await patch(
    { op: 'replace', path: '/spec', value: set.spec },
    ...(withInvalidSetAnnotation(set) ? [annotate(RESTORED_INVALID, 'true')] : []),
    ...(revisions ? [annotate(RESTORED_REVISIONS, revisions)] : []),
  );
  if (!memberRevisions) return;
  const { status } = await observed();
  // Until the controller has a record or a pod, it still needs the annotation.
  if (!status?.rollout && !status?.replicas) return;
  const body = { metadata: { annotations: { [RESTORED_REVISIONS]: null } } };
  await client.resource(ordinalSets).patch(namespacedName(set), { type: 'merge', body });
  const { updated, working } = status.rollout ?? {};
  if (revisions && !status.readyReplicas && !updated && !working)
    work.warn(
      `warning: the controller has not taken over the members' revisions of ${titleOf(set)}, so some may start with another one`,
      `upgrade the controller`,
    );
}

/**
 * Has the controller create the older revisions, whose names may differ from the original's.
 * Returns the value of the annotation that assigns them to the members.
 */
async function createRevisions(
  client: Client,
  { set, earlier, memberRevisions }: Rollout,
  work: OperationContext,
): Promise<string> {
  const { patch, observed } = accessTo(client, set, work);
  const entries: [string, string][] = [[UPDATE_REVISION, memberRevisions?.updated ?? '']];
  // The first comes last, so that it remains the current revision.
  for (const [index, { spec }] of [...earlier.entries()].toReversed()) {
    await patch({ op: 'replace', path: '/spec/template', value: spec?.template });
    const { status } = await observed();
    entries.unshift([status?.updateRevision ?? '', memberRevisions?.earlier[index] ?? '']);
  }
  return formatRestoredRevisions(entries);
}

const annotate = (key: string, value: string) => ({
  op: 'add',
  path: `/metadata/annotations/${key.replace('/', '~1')}`,
  value,
});

function accessTo(client: Client, set: AnySet, { signal }: OperationContext) {
  const api = client.resource(set.kind === 'OrdinalSet' ? ordinalSets : statefulSets);
  const name = namespacedName(set);
  const look = async () => {
    const live: AnySet = await api.get(name);
    const { currentRevision, observedGeneration } = live.status ?? {};
    return currentRevision && observedGeneration === live.metadata.generation ? live : undefined;
  };
  const what = `the controller has recorded the revision of ${titleOf(set)}`;
  return {
    patch: (...body: object[]) => api.patch(name, { type: 'json', body }),
    observed: () => pollUntilDefined(look, { what, timeoutMs: STATUS_MS_MAX, signal }),
  };
}
