// Computes the remaining work of a move without changing anything.
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { isGroup } from '../../core/api/ordinal/move-group.ts';
import {
  overriddenFieldsOf,
  membersOnSide,
  membersOf,
  otherSide,
} from '../../core/api/ordinal/move-record.ts';
import { refuseUnconfirmable } from '../../core/base/consent.ts';
import { checkSubject, setsAmong, type CheckedSubject } from './begin-release.ts';
import { checkAdmission, refuseObstacles, MOVE_WORDING, type CheckOptions } from './begin.ts';
import { copyRequestOf } from './copy-order.ts';
import { ONE_MEMBER } from './group/begin-group.ts';
import { readGroupView } from './group/read-group.ts';
import { refuseLostDatabases } from './lost-databases.ts';
import {
  readMoveState,
  type MoveRequest,
  type MoveInProgress,
  type MoveState,
} from './move-state.ts';
import { concernsOf, configWarning, warningsAmong } from './plan/concerns.ts';
import type { ForecastFacts } from './plan/forecast.ts';
import { moveWarningsOf, sharedClaims } from './plan/obstacles.ts';
import type { MoveSettings } from './plan/pre-move-state.ts';
import { newQuotaDemand } from './plan/quota.ts';
import type { PodOperations } from './pod-operations.ts';
import {
  endsWithSets,
  isBegun,
  isNotBegun,
  readReleaseState,
  refusePartOfRelease,
  type ReleaseSet,
  withoutWaitingGroup,
} from './release-state.ts';
import { surveyClusters } from './survey.ts';
import { tryTargetClaims } from './target-claims.ts';
import { podQuotaObstacle } from './target-pods.ts';

export interface Preview extends Pick<ForecastFacts, 'side' | 'record' | 'ordinals'> {
  /** The objects to copy first, such as `Service/nginx`. Empty if the move has begun. */
  readonly objects: readonly string[];
  /** The PVCs as the target cluster would have them. */
  readonly targetClaims: readonly PersistentVolumeClaim[];
  readonly remarks: readonly string[];
}

/** Returns undefined if no member has to move. Throws the same refusals as the move itself. */
export async function preview(
  request: MoveRequest,
  settings: MoveSettings,
  operations: PodOperations,
): Promise<Preview | undefined> {
  const situation = await readMoveState(request);
  await refusePartOfRelease(request, situation);
  return await previewOf(request, situation, { ...settings, operations });
}

export interface ReleasePreview {
  readonly previews: readonly Preview[];
  readonly skipped: readonly ReleaseSet[];
  readonly remarks: readonly string[];
}

/** The same for a Helm release, whose sets have to fit into the target's quotas together. */
export async function previewRelease(
  release: MoveRequest,
  given: MoveSettings,
  operationsOf: (set: MoveRequest['name']) => PodOperations,
): Promise<ReleasePreview> {
  const all = await readReleaseState(release);
  const parts = endsWithSets(all) ? withoutWaitingGroup(all) : all;
  const [begun, waiting] = [parts.filter(isBegun), parts.filter(isNotBegun)];
  const together = begun.find(({ record }) => record.release)?.record.release;
  const checking = { ...given, operationsOf, begun: together, isDryRun: true };
  const subject =
    waiting.length > 0 || together ? await checkSubject(release, waiting, checking) : undefined;
  const settings = subject?.settings ?? { ...given, isOfRelease: true, demand: newQuotaDemand() };
  const previews: Preview[] = [];
  for (const one of setsAmong([...begun, ...waiting])) {
    const operations = operationsOf(one.request.name);
    const seen = await previewOf(one.request, one, { ...settings, operations });
    if (seen) previews.push(seen);
  }
  const moving = begun.find(({ record }) => record.group);
  if (moving?.type === 'under-way') previews.push(...(await previewMovingGroup(moving)));
  else if (subject?.group) previews.push(previewGroup(subject));
  const skipped = parts.filter(
    (one) => !isBegun(one) && !isNotBegun(one) && !isGroup(one.request.name),
  );
  return { previews, remarks: subject?.remarks ?? [], skipped };
}

function previewGroup({ group, content }: CheckedSubject): Preview {
  const { survey, concerns, targetClaims } = group!;
  refuseUnconfirmable(concerns, {}, MOVE_WORDING);
  const { early, claims, workloads, rest } = content!;
  return {
    side: survey.source,
    record: { own: ONE_MEMBER, shared: survey.shared, isAtOnce: true },
    ordinals: [0],
    objects: [...early, ...claims, ...workloads, ...rest].map(
      (one) => `${one.kind}/${nameOf(one)}`,
    ),
    targetClaims,
    remarks: warningsAmong(concerns),
  };
}

async function previewMovingGroup({ sites, sets, record, goal }: MoveInProgress) {
  const from = otherSide(goal);
  if (membersOnSide(record, from).length === 0) return [];
  const [side, there] = await Promise.all(
    [from, goal].map((at) => readGroupView(sites[at], sets[at], record)),
  );
  const targetClaims = there!.claims.filter((claim) => record.shared.includes(nameOf(claim)));
  return [{ side: side!, record, ordinals: [0], objects: [], targetClaims, remarks: [] }];
}

async function previewOf(
  request: MoveRequest,
  situation: MoveState,
  settings: CheckOptions,
): Promise<Preview | undefined> {
  const { operations, demand } = settings;
  if (situation.type === 'under-way') {
    const { sites, sets, record, goal } = situation;
    const from = otherSide(goal);
    const left = membersOnSide(record, from);
    const survey = await surveyClusters(request, sets[from]);
    const side = survey.source;
    const to = { site: sites[goal], set: sets[goal] };
    const route = { from: { ...side, site: sites[from] }, to, record };
    for (const ordinal of left) await operations.checkAdmission(copyRequestOf(route, ordinal));
    // An unfinished move can always be resumed or reversed, so a quota only gets a remark.
    const overQuota = await podQuotaObstacle(route, left, demand);
    const { storageClass } = settings;
    const claims = { ordinals: left, present: survey.target.claims, storageClass };
    return {
      side,
      record: { ...record, isAtOnce: settings.isAtOnce ?? record.isAtOnce },
      ordinals: goal === 'away' ? left.toReversed() : left,
      objects: [],
      targetClaims: await tryTargetClaims({ ...route, ...claims }, demand),
      remarks: [configWarning(survey) ?? [], overQuota?.message ?? []].flat(),
    };
  }
  if (situation.type !== 'not-begun') return undefined;
  const { set } = situation;
  const survey = await surveyClusters(request, set);
  refuseObstacles(survey, settings);
  const { hasOwnFiles: _withHelperPod, ...looks } = operations;
  const doubts = await refuseLostDatabases(request.from, survey.source, looks);
  const targetClaims = await checkAdmission(request, survey, settings);
  const concerns = concernsOf(survey, settings);
  refuseUnconfirmable(concerns, {}, MOVE_WORDING);
  const own = overriddenFieldsOf(set);
  const record = { own, shared: sharedClaims(survey), isAtOnce: settings.isAtOnce === true };
  const service = survey.canExport && set.spec?.serviceName;
  const objects = survey.objects.map((object) => `${object.kind}/${nameOf(object)}`);
  const exported = objects.includes(`Service/${service}`) ? [`ServiceExport/${service}`] : [];
  return {
    side: survey.source,
    record,
    ordinals: membersOf(record).toReversed(),
    objects: [...objects, ...exported, `${set.kind}/${nameOf(set)}`],
    targetClaims,
    remarks: [...warningsAmong(concerns), ...doubts, ...moveWarningsOf(survey, settings)],
  };
}
