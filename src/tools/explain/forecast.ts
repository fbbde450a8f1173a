// Forecasts the effect of applying manifests, without changing the cluster.
import type { Deployment } from '../../core/api/generated/types.ts';
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import { sizeFault } from '../../core/api/meta/object-size.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { effectiveChanges } from '../../core/api/ordinal/effective-changes.ts';
import { withoutNullFields } from '../../core/api/ordinal/null-fields.ts';
import { persistentVolumeClaims } from '../../core/api/resources.ts';
import { unservedKindMessage } from '../../core/api/unserved-kind.ts';
import { mapInLanes } from '../../core/base/all-or-first-error.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { Concern } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder, type ServedKind } from '../../core/client/kind-finder.ts';
import { withSharedLists } from '../../core/client/shared-lists.ts';
import { STATEFUL_SETS } from '../../statefulset/controller/set-kind.ts';
import { showsSecret } from '../catalog/plan/hide-secrets.ts';
import { withBackupAdvice } from './forecast-backup.ts';
import { notesOnNewBudget } from './forecast-budget.ts';
import { withNextStartWarnings } from './forecast-next-start.ts';
import { changedConfigKeys, withRestartWarnings } from './forecast-restarts.ts';
import { forecastSetChange, setKindOf, type SetChangeForecast } from './forecast-set-change.ts';
import { reviewNextPods, withLostDatabases, withWarnings } from './forecast-stops.ts';
import type { ClusterFacts } from './plan/facts.ts';
import type { SetForecast } from './plan/forecast/forecast-set.ts';
import type { ConfigKey } from './plan/forecast/start-time-config.ts';
import { isOnlyExpanded } from './plan/forecast/stored-change.ts';
import { immutableChanges } from './plan/forecast/workarounds.ts';
import type { Step } from './plan/reason.ts';
import { terminatingClaimWarnings } from './plan/volumes/deleted-claims.ts';
import { readClusterFacts, readMemberFacts } from './read-facts.ts';
import { stepsToOtherClass } from './steps-to-other-class.ts';
import {
  asRecreated,
  locateManifest,
  tryApply,
  tryCreate,
  type ApplyAttempt,
} from './try-apply.ts';
import { notesOnUnchangedSet } from './unfinished-rollout.ts';
import { writeStep, type WriteStep, writeNotes } from './written.ts';

export interface Forecast extends Partial<SetForecast<string>> {
  /** `StatefulSet/web`. */
  readonly object: string;
  /** Absent for cluster-scoped objects. */
  readonly namespace?: string;
  readonly change: 'none' | 'create' | 'update' | 'refused';
  readonly fields: readonly FieldChange[];
  /** Why the API server or the OrdinalSet controller would reject it. */
  readonly refusal?: string;
  /** Why the server-side dry run was not possible. Ordinal's own defaulting is used instead. */
  readonly untried?: string;
}

export interface ForecastOptions {
  readonly clock: Clock;
  /** The namespace for manifests that specify none. */
  readonly namespace: string;
  /** Formats a suggested step. By default, commands target kubectl's current context. */
  readonly writeStep?: WriteStep;
  /**
   * Returns the previously applied manifest of an object, for tools that do not record it in
   * kubectl's annotation.
   */
  readonly appliedOf?: (manifest: KubernetesObject) => KubernetesObject | undefined;
  /** For a Helm upgrade: the steps that the caller prints in place of the workaround. */
  readonly given?: readonly Step[];
  /** Helm 4 applies the release on the server, so the forecast starts from that dry run. */
  readonly isOnServer?: boolean;
  /** The objects that are deleted together with the apply, as by a Helm upgrade. */
  readonly pruned?: readonly KubernetesObject[];
  /**
   * Predicts how a custom resource's operator would react. Returns undefined if that is unknown.
   */
  readonly foresee?: (
    wanted: KubernetesObject,
    live: KubernetesObject | undefined,
  ) => OperatorForecast | undefined;
  /**
   * Gets the error that kept the effects of a change from being forecast, which is otherwise
   * thrown. The forecast of that object then has only the result of the dry run.
   */
  readonly onUnfinished?: (error: unknown) => void;
}

export interface OperatorForecast {
  /** The final state of the operator's sets. Each gets a forecast after the custom resource. */
  readonly sets: readonly KubernetesObject[];
  readonly notes: readonly string[];
  /** Why the operator would do nothing. */
  readonly refusal?: string;
}

/** Returns forecasts in manifest order. Throws StatusError if an object cannot be read. */
export const forecast: typeof forecastAll = (client, manifests, options) =>
  forecastAll(withSharedLists(client), manifests, options);

/** How many objects are read and tried at once, because each waits for two round trips. */
const TRIED_AT_ONCE = 8;

async function forecastAll(
  client: Client,
  manifests: readonly KubernetesObject[],
  options: ForecastOptions,
): Promise<Forecast[]> {
  if (manifests.length === 0) return [];
  const { writeStep: write = writeStep } = options;
  const forecasts: Forecast[] = [];
  const stored: (KubernetesObject | undefined)[] = [];
  const changedConfigs = new Map<Forecast, readonly ConfigKey[]>();
  for (const { known, own } of await forecastEach(client, manifests, options)) {
    const { sets = [], configKeys, wanted, ...alone } = own;
    const settled = afterEarlier(alone, forecasts);
    const ofOperator = { ...options, ...known, isOnServer: false };
    const ofSets = (await forecastAll(client, sets, ofOperator).catch(options.onUnfinished)) ?? [];
    const written = { ...known, ...settled, ...writeNotes(settled, write) };
    if (configKeys) changedConfigs.set(written, configKeys);
    stored[forecasts.length] = wanted;
    forecasts.push(written, ...ofSets.filter(({ change }) => change !== 'none'));
  }
  const { pruned = [] } = options;
  const restarted = await withRestartWarnings(forecasts, changedConfigs, { client, write, pruned });
  const warned = withBackupAdvice(restarted, { stored, write });
  return (
    (await withNextStartWarnings(client, warned, { manifests, stored }).catch(
      options.onUnfinished,
    )) ?? warned
  );
}

/** Forecasts each object by itself. CRDs come first, as in an apply. */
async function forecastEach(
  client: Client,
  manifests: readonly KubernetesObject[],
  options: ForecastOptions,
) {
  const { namespace, writeStep: write = writeStep } = options;
  const kinds = new KindFinder(client);
  const changedCrds = new Set<string>();
  const tryOne = async (manifest: KubernetesObject): Promise<SingleForecast> => {
    const kind = await kinds.find(manifest);
    const object = `${manifest.kind}/${nameOf(manifest)}`;
    if (!kind) {
      const served = await kinds.kindsIn(manifest.apiVersion);
      const refusal = unservedKindMessage(manifest, { served, manifests });
      const untried = `the API server does not serve ${manifest.kind} in ${manifest.apiVersion} yet`;
      const verdict = refusal
        ? ({ change: 'refused', refusal } as const)
        : ({ change: 'create', untried } as const);
      return { known: { object }, own: { ...verdict, fields: [] } };
    }
    const place = kind.namespaced ? namespaceOf(manifest) || namespace : undefined;
    const hasNewSchema = changedCrds.has(`${kind.name}.${manifest.apiVersion.split('/')[0]}`);
    const applied = options.appliedOf?.(manifest);
    const target = { ...options, client, kind, write, manifests, applied, hasNewSchema };
    const own = await forecastOne(manifest, { ...target, namespace: place });
    if (isCrd(manifest) && own.change === 'update') changedCrds.add(nameOf(manifest));
    return { known: { object, ...(place !== undefined && { namespace: place }) }, own };
  };
  const crds = manifests.filter(isCrd);
  const ofCrds = await mapInLanes(crds, TRIED_AT_ONCE, tryOne);
  return mapInLanes(
    manifests,
    TRIED_AT_ONCE,
    async (manifest) => ofCrds[crds.indexOf(manifest)] ?? (await tryOne(manifest)),
  );
}

const isCrd = ({ kind }: KubernetesObject) => kind === 'CustomResourceDefinition';

/** Drops a refusal whose only cause is that an earlier object of the manifests is still missing. */
function afterEarlier(own: Omit<Forecast, 'object'>, earlier: readonly Forecast[]) {
  const { refusal = '', ...rest } = own;
  const [, quoted, ofPriority] = MISSING.exec(refusal) ?? [];
  const needed =
    (quoted ?? ofPriority) &&
    earlier.find(
      ({ object, change }) =>
        change === 'create' && object.split('/')[1] === (quoted ?? ofPriority),
    );
  if (!needed || own.fields.length > 0) return own;
  const untried = `${needed.object.toLowerCase()} does not exist yet`;
  return { ...rest, change: 'create', untried } as const;
}

const MISSING =
  /(?:serviceaccount|RuntimeClass|roles?\S*) "([^"]+)" not found|no PriorityClass with name (\S+)/;

interface Target extends Omit<ForecastOptions, 'namespace'> {
  readonly client: Client;
  readonly kind: ServedKind;
  /** Undefined for cluster-scoped objects. */
  readonly namespace: string | undefined;
  readonly write: WriteStep;
  readonly applied: KubernetesObject | undefined;
  readonly manifests: readonly KubernetesObject[];
  /** The manifests change the object's CRD, which the dry run cannot take into account. */
  readonly hasNewSchema: boolean;
}

interface SingleForecast {
  readonly known: Pick<Forecast, 'object' | 'namespace'>;
  readonly own: OwnForecast;
}

interface OwnForecast extends Omit<Forecast, 'object' | 'namespace'> {
  readonly sets?: OperatorForecast['sets'];
  readonly wanted?: KubernetesObject;
  /** The changed keys of a ConfigMap or a Secret. */
  readonly configKeys?: readonly ConfigKey[];
}

async function forecastOne(manifest: KubernetesObject, target: Target): Promise<OwnForecast> {
  const { kind, namespace, clock, given } = target;
  // The server may close the connection instead of answering such a dry run.
  const tooLarge = sizeFault(manifest);
  if (tooLarge) return { change: 'refused', fields: [], refusal: tooLarge };
  const { placed, path } = locateManifest(manifest, kind, namespace);
  const request = { ...target, path, nowMs: clock.now(), isOfHelm: given !== undefined };
  const attempt = await tryApply(placed, request);
  const { refusal, untried } = attempt;
  if (attempt.isUndecodable && refusal) return { change: 'refused', fields: [], refusal };
  const live = withoutNullFields(attempt.live);
  const wanted = withoutNullFields(attempt.wanted);
  const changes = live ? effectiveChanges(live, wanted) : [];
  const known = {
    change: changeOf({ isRefused: refusal !== undefined, isThere: live !== undefined, changes }),
    fields: maskSecrets(changes, manifest),
    ...(refusal === undefined ? {} : { refusal }),
    ...(untried === undefined ? {} : { untried }),
  };
  const configKeys = live && known.change === 'update' ? changedConfigKeys(live, wanted) : [];
  if (configKeys.length > 0) return { ...known, configKeys };
  const tried = { ...attempt, live, wanted, placed, path, changes, known };
  return {
    ...((await forecastEffects(tried, target).catch(target.onUnfinished)) ?? known),
    wanted,
  };
}

interface TriedManifest extends ApplyAttempt, ReturnType<typeof locateManifest> {
  readonly changes: readonly FieldChange[];
  /** What the dry run alone has shown. */
  readonly known: OwnForecast;
}

async function forecastEffects(
  { live, wanted, refusal, untried, placed, path, changes, known }: TriedManifest,
  { client, namespace, clock, write, foresee, given, manifests, pruned }: Target,
): Promise<OwnForecast> {
  const nowMs = clock.now();
  // The operator's reaction is predicted only if the dry run succeeded, because only then does the
  // object have its defaults.
  const isTaken = (refusal ?? untried) === undefined && known.change !== 'none';
  const foreseen = isTaken ? foresee?.(wanted, live) : undefined;
  if (foreseen) return { ...known, ...foreseen, ...(foreseen.refusal && { change: 'refused' }) };
  const kindOfSet = setKindOf(placed);
  if (namespace === undefined) return known;
  if (live?.kind === 'PersistentVolumeClaim' && refusal !== undefined) {
    const steps = await stepsToOtherClass(client, live, changes);
    return steps.length > 0 ? { ...known, wayAround: steps.map(write) } : known;
  }
  const replacement = { live, wanted, changes: isTaken ? changes : [], manifests };
  if (!kindOfSet) {
    const { warnings } = await reviewNextPods(client, replacement);
    const losses = live && isTaken ? await notesOnClaims(client, live, changes) : [];
    const isBudget = isTaken && placed.kind === 'PodDisruptionBudget';
    const notes = isBudget ? await notesOnNewBudget(client, wanted) : losses;
    const own: OwnForecast = notes.length > 0 ? { ...known, notes, losses } : known;
    return isTaken
      ? await withLostDatabases(client, replacement, withWarnings(own, warnings))
      : own;
  }
  if (live && known.change === 'none') {
    return {
      ...known,
      ...(await notesOnUnchangedSet(kindOfSet.read(live), { client, clock, write, manifests })),
    };
  }
  // A rejected OrdinalSet has no workaround, and may even be malformed.
  if (refusal !== undefined && kindOfSet !== STATEFUL_SETS) return known;
  if (refusal !== undefined) {
    if (immutableChanges(changes).length === 0) return known;
    // The workaround deletes the set, so first make sure that the server would accept the new one.
    const obstacle = await tryCreate(placed, { client, path });
    const note = `do not delete the set, because the new one would be rejected too: ${obstacle}`;
    if (obstacle !== undefined) return obstacle === refusal ? known : { ...known, notes: [note] };
  }
  const { facts } = await readClusterFacts({ client, namespace, nowMs, forPodsToCome: true });
  const { warnings, refusedPods } = await reviewNextPods(client, replacement, facts);
  const isKept =
    refusal === undefined ||
    isOnlyExpanded({ live: kindOfSet.read(live!), wanted: kindOfSet.read(wanted), given }, facts);
  const change = { live, wanted: isKept ? wanted : asRecreated(placed, nowMs), given };
  const ofSet = await forecastSetChange(change, {
    client,
    kind: kindOfSet,
    facts: { ...facts, refusedPods },
    write,
    manifests,
    pruned,
  });
  const effects = await withLostDatabases(client, { live, changes }, ofSet);
  return withSetForecast(known, withWarnings(effects, warnings), placed);
}

function withSetForecast(known: OwnForecast, ofSet: SetChangeForecast, set: KubernetesObject) {
  const fields =
    ofSet.fields?.length && !ofSet.stall ? maskSecrets(ofSet.fields, set) : known.fields;
  const change = ofSet.refusal === undefined ? known.change : 'refused';
  return { ...known, ...ofSet, change, fields };
}

export interface ChangeOptions extends Pick<ForecastOptions, 'clock' | 'writeStep'> {
  /** Without them, only the PVCs are forecast in full, and every new pod is assumed to fit. */
  readonly facts?: ClusterFacts | undefined;
}

/** Forecasts a change that the API server is assumed to accept. Throws StatusError. */
export async function forecastChange(
  client: Client,
  { live, wanted }: { live: KubernetesObject; wanted: KubernetesObject },
  { clock, writeStep: write = writeStep, facts: given }: ChangeOptions,
): Promise<Forecast> {
  const namespace = namespaceOf(live);
  const kind = setKindOf(live);
  const changes = effectiveChanges(live, wanted);
  const change = changeOf({ isRefused: false, isThere: true, changes });
  const known = { change, fields: maskSecrets(changes, live) };
  const place = { object: `${live.kind}/${nameOf(live)}`, namespace };
  const replacement = { live, wanted, changes, manifests: [] };
  if (!kind) {
    const next = await reviewNextPods(client, replacement);
    const losses = await notesOnClaims(client, live, changes);
    const effects = await withLostDatabases(client, { live, changes }, { notes: losses, losses });
    return { ...place, ...known, ...writeNotes(withWarnings(effects, next.warnings), write) };
  }
  const read = given ?? (await readMemberFacts(live, { client, nowMs: clock.now() }));
  const next = await reviewNextPods(client, replacement, read);
  const facts = { ...read, refusedPods: next.refusedPods };
  const sets = {
    live: withoutNullFields(live),
    wanted: withoutNullFields(wanted),
    isQuick: !given,
  };
  const ofPods = await forecastSetChange(sets, { client, kind, facts, write, manifests: [] });
  const warned = withWarnings(ofPods, next.warnings);
  const ofSet = await withLostDatabases(client, { live, changes }, warned);
  return { ...place, ...withSetForecast(known, ofSet, live), ...writeNotes(ofSet, write) };
}

function maskSecrets(changes: readonly FieldChange[], { kind }: KubernetesObject) {
  return changes.map((change) =>
    kind === 'Secret' || showsSecret(change) ? masked(change) : change,
  );
}

/**
 * Warns about terminating PVCs that disappear when the change stops the pods of a Deployment or a
 * similar workload.
 */
async function notesOnClaims(
  client: Client,
  live: KubernetesObject,
  changes: readonly FieldChange[],
): Promise<Concern[]> {
  const stopsPods = ({ field, to }: FieldChange) =>
    field.startsWith('spec.template') || (field === 'spec.replicas' && to === 0);
  const volumes = (live as Deployment).spec?.template?.spec?.volumes;
  if (!Array.isArray(volumes) || !changes.some(stopsPods)) return [];
  const api = client.resource(persistentVolumeClaims);
  const namespace = namespaceOf(live);
  const names = volumes.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []);
  const found = await Promise.all(
    names.map((name) => api.get({ namespace, name }).catch(ignoring(isNotFoundOrForbidden))),
  );
  return terminatingClaimWarnings(
    found.filter((claim) => claim !== undefined),
    'its pods',
  );
}

function changeOf(found: {
  isRefused: boolean;
  isThere: boolean;
  changes: readonly FieldChange[];
}): Forecast['change'] {
  if (found.isRefused) return 'refused';
  if (!found.isThere) return 'create';
  return found.changes.length > 0 ? 'update' : 'none';
}

/**
 * Hides the values of a changed field, because forecasts end up in logs, which must not contain
 * secrets.
 */
const masked = ({ field }: FieldChange): FieldChange => ({ field, from: '***', to: '***' });
