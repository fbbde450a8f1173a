// Reads what the forecast of a set needs, and finds out whether its controller would accept the
// change.
import { DEFAULT_VERSION } from '../../core/api/emulated-version.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { jsonEqual } from '../../core/api/meta/json-equal.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { reportedStall, type Stall } from '../../core/api/ordinal/accepted-spec.ts';
import { isDividedSet, isStoppedOrStarting, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { setWithRunningSpec } from '../../core/api/ordinal/running-spec.ts';
import { groupVersion } from '../../core/api/resource-definition.ts';
import { asWarning } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import { refusalOf } from '../../statefulset/controller/acceptance/accept-spec.ts';
import { emptiedVolumeFault } from '../../statefulset/controller/plan/acceptance/judge-edit.ts';
import { memberPodsOf } from '../../statefulset/controller/plan/observed-set.ts';
import {
  ordinalSetKind,
  STATEFUL_SETS,
  type SetKind,
} from '../../statefulset/controller/set-kind.ts';
import { objectArguments } from './plan/command.ts';
import { findNamed, type ClusterFacts } from './plan/facts.ts';
import { possibleLosses } from './plan/forecast/claim-forecast.ts';
import { forecastSet, type SetForecast } from './plan/forecast/forecast-set.ts';
import { objectsNeededBy } from './plan/forecast/missing-config.ts';
import type { SetChange } from './plan/forecast/stored-change.ts';
import { notesOnDividedSet, notesOnElection, warningsOnCopy } from './plan/kinds/divided-notes.ts';
import type { Note } from './plan/reason.ts';
import { readRoles } from './read-facts.ts';
import { readNeededObjects } from './read-needed-objects.ts';
import { writeForecast, type WriteStep } from './written.ts';

const SET_KINDS = [
  STATEFUL_SETS,
  ordinalSetKind({ featureGates: new Map(), emulatedVersion: DEFAULT_VERSION }),
];

export function setKindOf({ kind, apiVersion }: KubernetesObject): SetKind | undefined {
  return SET_KINDS.find(
    ({ resource }) => resource.kind === kind && groupVersion(resource) === apiVersion,
  );
}

interface Context {
  readonly client: Client;
  readonly kind: SetKind;
  readonly facts: ClusterFacts;
  readonly write: WriteStep;
  /** The objects that are applied together with the set. */
  readonly manifests: readonly KubernetesObject[];
  /** The objects that are deleted together with that. */
  readonly pruned?: readonly KubernetesObject[] | undefined;
}

export interface SetChangeForecast extends Partial<SetForecast<string>> {
  /** Why the set's controller would not accept the spec. */
  readonly refusal?: string;
}

export async function forecastSetChange(
  change: Omit<SetChange, 'stall'>,
  context: Context,
): Promise<SetChangeForecast> {
  const { client, kind, facts, write, manifests, pruned = [] } = context;
  const live = change.live && kind.read(change.live);
  const wanted = kind.read(change.wanted);
  const namespace = namespaceOf(wanted);
  const before = live && kind.read(setWithRunningSpec(live, facts));
  const fault = faultOf(wanted, before, context);
  const refusal = fault !== undefined && { refusal: fault };
  if (refusal && (!live || kind === STATEFUL_SETS)) return refusal;
  if ([live, wanted].some((set) => set && isDividedSet(set))) {
    if (refusal) return refusal;
    const roles = [...manifests, ...(await readRoles(client, { namespace }))];
    const { notes, ...claims } = possibleLosses({ before, wanted }, facts);
    return {
      ...claims,
      warnings: [...claims.warnings, ...warningsOnCopy(live, wanted)],
      notes: [...notesOnDividedSet(live, wanted), ...notesOnElection(wanted, roles), ...notes],
    };
  }
  const taken = live ? undefined : notesOnSameNamedSet(wanted, facts.pods, write);
  if (taken) return { notes: taken };
  const stall =
    fault === undefined
      ? await stallOf({ live, before, wanted }, context)
      : ({ reason: 'InvalidSpec', message: fault } as const);
  const needed = objectsNeededBy(stall && before ? before : wanted, facts);
  const known = await readNeededObjects(client, needed, { manifests, pruned });
  const forecast = forecastSet({ ...change, live: before, wanted, stall }, { ...facts, ...known });
  const notes = [...forecast.notes, ...notesOnWaitingEdit(live, before)];
  return { ...writeForecast({ ...forecast, notes }, write), ...refusal };
}

export function notesOnWaitingEdit(live: AnySet | undefined, running: AnySet | undefined) {
  const isWaiting =
    live && isStoppedOrStarting(live) && !jsonEqual(live.spec?.template, running?.spec?.template);
  return isWaiting
    ? [
        'the fields are compared with the spec from before the stop; this manifest takes the place of the edit that waits',
      ]
    : [];
}

function faultOf(wanted: AnySet, before: AnySet | undefined, { kind, facts }: Context) {
  const faults = kind.faultsOf(wanted);
  if (faults.length > 0) return faults.join('; ');
  if (before?.kind !== 'OrdinalSet') return undefined;
  return emptiedVolumeFault(before, wanted, (name) => findNamed(facts.claims, name));
}

/** Why the controller would not go by a valid spec. */
async function stallOf(
  {
    live,
    before,
    wanted,
  }: { live: AnySet | undefined; before: AnySet | undefined; wanted: AnySet },
  context: Context,
): Promise<Stall | undefined> {
  if (!live || before?.kind !== 'OrdinalSet') return undefined;
  const { client, facts } = context;
  const set = { ...wanted, status: live.status };
  const edited = { set, pods: memberPodsOf(before, facts.pods), options: facts.options };
  // OS-607: the dry run with which the controller checks the new pods.
  const stall = await refusalOf(before, edited, { placeOf: () => ({ name: '', client }) });
  if (stall?.reason === 'UpdateRefused') return stall;
  // Only the controller knows some causes, and scaling removes none of those.
  const reported = faultOf(live, before, context) === undefined ? reportedStall(live) : undefined;
  const withoutSize = ({ spec }: AnySet) => ({ ...spec, replicas: 0, ordinals: {} });
  const isScaling = jsonEqual(withoutSize(live), withoutSize(wanted));
  return reported && isScaling ? { ...reported, reason: 'UpdateDelayed' } : undefined;
}

/**
 * Warns if a set of the other kind (StatefulSet or OrdinalSet) with the same name already owns the
 * pods that `set` would need.
 */
export function notesOnSameNamedSet(
  set: AnySet,
  pods: readonly Pod[],
  write: WriteStep,
): Note[] | undefined {
  const kind = set.kind === 'OrdinalSet' ? 'StatefulSet' : 'OrdinalSet';
  const isOfNamesake = (pod: Pod) =>
    controllerOf(pod)?.kind === kind && controllerOf(pod)?.name === nameOf(set);
  if (!pods.some(isOfNamesake)) return undefined;
  const args = ['adopt', ...objectArguments({ ...set, kind })];
  const [command] = write({ how: '', commands: [{ program: 'ordinal', args }] }).commands;
  return [
    asWarning(
      'other-kind',
      `Helm and tools that prune would delete the running ${kind}; check the kind in the manifest`,
    ),
    `the new set will start no pods, because the ${kind} ${nameOf(set)} owns the pods with these names`,
    `to convert that set without a restart, run \`${command}\` before you apply this`,
  ];
}
