// Checks a group, and prepares its move as begin.ts does for a set. Its workloads are created by
// the steps of the move, which also keep them up to date.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { nameOf, namespacedName, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  annotationOf,
  COPY_OF_ANNOTATION,
  moveRecordOf,
  PLACEHOLDER_FOR_ANNOTATION,
  type MoveRecord,
  type ReleaseMove,
} from '../../../core/api/ordinal/move-record.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { commandLine, replaceCommands } from '../../../core/base/pure/command.ts';
import type { Concern } from '../../../core/base/pure/concern.ts';
import { isProvisioned, UNEXAMINED } from '../../../core/volume-guard/plan/reason.ts';
import { finishVolumeReturns } from '../../../core/volume-guard/return-volume.ts';
import { withoutClusterFields } from '../../backup/objects/stored-objects.ts';
import { findOwners } from '../../owners/find-owners.ts';
import { isSuspended, suspendCommands } from '../../owners/plan/suspension.ts';
import type { CheckOptions } from '../begin.ts';
import { copyRequestsOf, type CopyRoute } from '../copy-order.ts';
import { moveBusyError } from '../lock.ts';
import { refuseLostDatabases } from '../lost-databases.ts';
import { refusal, type MoveRequest } from '../move-state.ts';
import { configConcern } from '../plan/concerns.ts';
import { DIFFERED_ANNOTATION, differenceRecordOf } from '../plan/configs.ts';
import { commandIn, groupObstacleOf, groupWarningsOf } from '../plan/group/obstacles.ts';
import type { GroupSurvey } from '../plan/group/survey.ts';
import { hasSharedStorage, valueWarningsOf, type ClaimEnds } from '../plan/group/target-claims.ts';
import { isGated, isIdle, isStopped } from '../plan/group/workloads.ts';
import { claimFor, COPIED_FROM_ANNOTATION, effectiveSizeOf } from '../plan/new-objects.ts';
import type { MoveSettings } from '../plan/pre-move-state.ts';
import type { Workload } from '../plan/view.ts';
import { changeSet, setClientOf, type MoveCluster } from '../site.ts';
import { tryTargetClaims } from '../target-claims.ts';
import { podQuotaObstacle } from '../target-pods.ts';
import { deleteWorkload } from './change-workloads.ts';
import { renderedReleaseOf } from './check-release.ts';
import { carrierNameOf, newCarrier, type SubjectContent } from './read-group.ts';
import { surveyGroup } from './survey-group.ts';

/** A move against which nothing stands, unless the user minds its concerns. */
export interface CheckedGroup {
  /** Its `name` is that of the release or the Deployment. */
  readonly request: MoveRequest;
  readonly survey: GroupSurvey;
  readonly concerns: readonly Concern[];
  readonly remarks: readonly string[];
  /** The PVCs as the target would have them. */
  readonly targetClaims: readonly PersistentVolumeClaim[];
}

/** A group has exactly one member, whatever the replicas of its Deployments. */
export const ONE_MEMBER = { replicas: 1 };

/** It would start the workloads again, or prune what the move has created. */
async function checkDeployers(
  site: MoveCluster,
  objects: readonly (Workload | PersistentVolumeClaim)[],
) {
  if (objects.length === 0) return [];
  const { owners } = await findOwners(site.client, objects);
  const deployers = owners.filter((owner) => owner.role === 'deployer' && !isSuspended(owner));
  const active = deployers.filter(({ live }) => live);
  if (active.length > 0) {
    const commands = replaceCommands(suspendCommands(active), (one) =>
      commandLine(commandIn(site, one)),
    );
    throw refusal(
      `${active.map(({ title }) => title).join(' and ')} in ${site.name} would undo each step of the move`,
      `suspend that, and run the move again:${commands}`,
    );
  }
  return deployers.map(
    ({ title }) =>
      `suspend ${title} in ${site.name}, which you may not read, or it undoes each step`,
  );
}

/** Changes nothing. Throws OrdinalError `ORD_MOVE_REFUSED`. */
export async function checkGroup(
  request: MoveRequest,
  content: SubjectContent,
  options: CheckOptions & { readonly isDryRun?: boolean },
): Promise<CheckedGroup> {
  const { from, to } = request;
  const { operations, demand, storageClass, isReversal } = options;
  // A command that was suspended finds only those workloads that its successor has not stopped.
  if (!isReversal && moveRecordOf(content.carrier))
    throw moveBusyError(carrierNameOf(request.name));
  const survey = await surveyGroup(request, content);
  const { source, target } = survey;
  const obstacle = groupObstacleOf(survey, options);
  if (obstacle) throw refusal(obstacle.message, obstacle.action);
  const remarks = [
    ...(await checkDeployers(from, [...content.workloads, ...content.claims])),
    ...(await checkDeployers(to, target.workloads)),
  ];
  const { hasOwnFiles: _withHelperPod, ...looks } = operations;
  remarks.push(...(await refuseLostDatabases(from, source, options.isDryRun ? looks : operations)));
  const workloads = target.workloads.filter((one) => keepsWorkload(one, survey));
  const route: CopyRoute = {
    from: { ...source, site: from },
    to: { site: to, set: source.set, group: { workloads } },
    record: { own: ONE_MEMBER, shared: survey.shared },
  };
  for (const order of copyRequestsOf(route, [0])) await operations.checkAdmission(order);
  const overQuota = !isReversal && (await podQuotaObstacle(route, [0], demand));
  if (overQuota) throw refusal(overQuota.message, overQuota.action);
  const present = survey.claims.flatMap(({ there }) => there ?? []);
  const targetClaims = await tryTargetClaims(
    { ...route, ordinals: [0], present, storageClass },
    demand,
  );
  remarks.push(
    ...groupWarningsOf(survey),
    ...valueWarningsOf(renderedReleaseOf(content), { claims: targetClaims, target: to.name }),
  );
  const object = survey.group.subject;
  const concerns = configConcern(survey, options).map((concern) => ({ ...concern, object }));
  return { request, survey, concerns, remarks, targetClaims };
}

/**
 * A manifest that was applied there since the last move may have changed the template. Before a
 * return, a workload without the gate is older than the data, and not one that the user prepared.
 */
const keepsWorkload = (there: Workload, { isReturn }: GroupSurvey) =>
  isGated(there) ? isStopped(there) : isIdle(there) && !isReturn;

export const isPreparedByUser = (survey: GroupSurvey) =>
  survey.target.workloads.some((one) => !isGated(one) && keepsWorkload(one, survey));

interface Preparation extends MoveSettings {
  readonly release: ReleaseMove;
  readonly clock: Clock;
}

/** Creates the two ConfigMaps and the PVCs. Returns the source's ConfigMap and its record. */
export async function prepareGroup(
  { request, survey }: CheckedGroup,
  { release, ...options }: Preparation,
): Promise<{ carrier: AnySet; record: MoveRecord }> {
  const { from, to, name } = request;
  const { source, target, group, shared } = survey;
  const provide = async (
    site: MoveCluster,
    old: AnySet | undefined,
    annotations: Record<string, string | null>,
  ) =>
    await changeSet(
      site,
      old ?? (await setClientOf(site, carrierNameOf(name)).create(newCarrier(name))),
      { annotations },
    );
  const home = await provide(from, source.set.metadata.uid ? source.set : undefined, {
    [PLACEHOLDER_FOR_ANNOTATION]: null,
  });
  const away = await provide(to, target.carrier, {
    [PLACEHOLDER_FOR_ANNOTATION]: uidOf(home),
    [DIFFERED_ANNOTATION]: differenceRecordOf(survey.differences, survey.isReturn),
  });
  for (const old of target.workloads)
    if (!keepsWorkload(old, survey)) await deleteWorkload(to, old);
  if (survey.claims.some(({ there }) => !there))
    await finishVolumeReturns(to.client, options.clock);
  const classes = { known: target.classes, chosen: options.storageClass };
  for (const ends of survey.claims) await provideClaim(to, ends, { original: home, classes });
  const record = {
    to: to.name,
    awayUid: uidOf(away),
    own: ONE_MEMBER,
    specs: { home: {}, away: {} },
  };
  return {
    carrier: home,
    record: { ...record, atHome: 1, shared, isAtOnce: true, release, group },
  };
}

type ClaimWish = Pick<Parameters<typeof claimFor>[1], 'original' | 'classes'>;

async function provideClaim(
  { client }: MoveCluster,
  ends: ClaimEnds,
  wish: ClaimWish,
): Promise<void> {
  const { claim, there, volumeThere } = ends;
  const api = client.resource(persistentVolumeClaims);
  const isShared = hasSharedStorage(ends);
  if (there) {
    // Another move may have left it, such as that of one Deployment of the release.
    const copyOf = isShared ? undefined : uidOf(wish.original);
    if (annotationOf(there, COPY_OF_ANNOTATION) === copyOf) return;
    const { uid, resourceVersion } = there.metadata;
    const body = {
      metadata: { uid, resourceVersion, annotations: { [COPY_OF_ANNOTATION]: copyOf ?? null } },
    };
    await api.patch(namespacedName(there), { type: 'merge', body });
    return;
  }
  const portable = withoutClusterFields(claim) as PersistentVolumeClaim;
  const wanted = claimFor(portable, {
    ...wish,
    set: wish.original,
    ordinal: 0,
    room: effectiveSizeOf(claim),
  });
  // Helm could not add a volume's name or a selector later.
  const { selector, storageClassName, resources } = claim.spec ?? {};
  const binding = volumeThere
    ? {
        volumeName: nameOf(volumeThere),
        storageClassName: storageClassName ?? '',
        resources,
        selector,
      }
    : selector && !isProvisioned(claim) && { selector };
  const marks = [COPY_OF_ANNOTATION, COPIED_FROM_ANNOTATION, UNEXAMINED];
  const kept = Object.entries(wanted.metadata.annotations!).filter(
    ([key]) => !isShared || !marks.includes(key),
  );
  const metadata = { ...wanted.metadata, annotations: Object.fromEntries(kept) };
  await api.create({ ...wanted, metadata, spec: { ...wanted.spec, ...binding } });
}
