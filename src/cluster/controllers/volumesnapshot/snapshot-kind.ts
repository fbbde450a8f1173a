// The life cycle that snapshots and group snapshots share: create a content, mirror its status, and
// delete it. Their differences are in sync-snapshot.ts and sync-group.ts.
import type { PersistentVolume, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  splitKey,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type {
  SnapshotError,
  SnapshotReference,
  VolumeSnapshotClass,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import { isLocallyProvisioned, LOCAL_PROVISIONER } from '../../../core/api/storage/volume-disk.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { EventRecorder, ReconcileResult } from '../../../core/client/controller-context.ts';
import { addSnapshotSourceFinalizer } from './claim-protection.ts';
import {
  classOf,
  isBound,
  refersByName,
  isOfThirdPartyDriver,
  isReady,
  shouldReplaceMessage,
  waitingMessage,
  withFinalizers,
  withoutFinalizers,
} from './plan/snapshot-facts.ts';
import type { SnapshotStore } from './snapshot-store.ts';

export interface SnapshotContext {
  readonly store: SnapshotStore;
  readonly recorder: EventRecorder;
  readonly clock: Clock;
}

export const RETRY_MS = 2000;
/** The retry delay while the source PVC or its volume is missing. */
const SOURCE_RETRY_MS = 5000;

interface AnySnapshot extends KubernetesObject {
  readonly status?: { readonly readyToUse?: boolean; readonly error?: SnapshotError };
}

interface AnyContent extends KubernetesObject {
  readonly spec: { readonly driver: string; readonly deletionPolicy: 'Delete' | 'Retain' };
  readonly status?: { readonly readyToUse?: boolean };
}

/** The volumes to snapshot, or why they are not known yet. */
export type SourceVolumes =
  | {
      readonly claims: readonly PersistentVolumeClaim[];
      readonly volumes: readonly PersistentVolume[];
    }
  | { readonly missing: string };

/** The fields that the two kinds name differently. */
interface Named {
  /** The name of the bound content. */
  readonly bound: string | undefined;
  /** The name of a pre-provisioned content. */
  readonly given: string | undefined;
  /** The name for a dynamically created content. */
  readonly made: string;
  readonly className: string | undefined;
}

export interface SnapshotKind<T extends AnySnapshot, C extends AnyContent> {
  readonly snapshots: ResourceDefinition<T>;
  readonly contents: ResourceDefinition<C>;
  readonly classes: ResourceDefinition<VolumeSnapshotClass>;
  readonly finalizers: readonly string[];
  /** The finalizers to remove at deletion, including those that other controllers set. */
  readonly finalizersAtEnd: readonly string[];
  readonly contentFinalizer: string;
  readonly words: {
    /** The name used in messages, such as `group snapshot`. */
    readonly noun: string;
    /** The name used in events, as upstream. */
    readonly title: 'Snapshot' | 'GroupSnapshot';
  };
  namesOf(snapshot: T): Named;
  referenceOf(content: C): SnapshotReference;
  withClass(snapshot: T, className: string): T;
  withReference(content: C, reference: SnapshotReference): C;
  /** True for a snapshot that is a member of a group snapshot, and is created by that group. */
  isMadeByOthers?(snapshot: T): boolean;
  sourcesOf(snapshot: T, store: SnapshotStore): Promise<SourceVolumes>;
  contentFor(
    snapshot: T,
    made: { volumes: readonly PersistentVolume[]; snapshotClass: VolumeSnapshotClass },
  ): C;
  statusFrom(content: C): NonNullable<T['status']>;
  /** Called when the data is ready, before the status reports that. */
  complete?(snapshot: T, content: C, store: SnapshotStore): Promise<void>;
  /**
   * Returns true while the deletion has to wait for other objects. It also deletes those objects,
   * or records an event about them.
   */
  isHeldBack(snapshot: T, own: C | undefined, context: SnapshotContext): Promise<boolean>;
  releaseClaims(snapshot: T, store: SnapshotStore): Promise<void>;
}

interface Look<T extends AnySnapshot, C extends AnyContent> {
  readonly kind: SnapshotKind<T, C>;
  readonly snapshot: T;
  readonly context: SnapshotContext;
}

/** Syncs one snapshot or group snapshot. Throws StatusError. */
export async function syncSnapshotKind<T extends AnySnapshot, C extends AnyContent>(
  kind: SnapshotKind<T, C>,
  key: string,
  context: SnapshotContext,
): Promise<ReconcileResult> {
  const { store } = context;
  const snapshot = await store.find(kind.snapshots, splitKey(key));
  if (!snapshot) return {};
  const look = { kind, snapshot, context };
  const { bound, given, made } = kind.namesOf(snapshot);
  const content = await store.find(kind.contents, { name: bound ?? given ?? made });
  if (isTerminating(snapshot)) return await end(look, content);
  if (isReady(snapshot) || kind.isMadeByOthers?.(snapshot)) return {};
  if (content && isBound(kind.referenceOf(content), snapshot)) return await follow(look, content);
  return given === undefined ? await begin(look) : await adopt(look, content);
}

/** Creates the content of a new snapshot, unless its volumes belong to another driver. */
async function begin<T extends AnySnapshot, C extends AnyContent>(
  look: Look<T, C>,
): Promise<ReconcileResult> {
  const { kind, snapshot, context } = look;
  const { store, recorder } = context;
  const sources = await kind.sourcesOf(snapshot, store);
  if ('missing' in sources) return await fail(look, sources.missing);
  const { claims, volumes } = sources;
  if (!volumes.some(isLocallyProvisioned)) return {};
  if (!volumes.every(isLocallyProvisioned))
    return await fail(look, 'its volumes belong to several drivers');
  const classes = await store.list(kind.classes);
  const snapshotClass = classOf(kind.namesOf(snapshot).className, classes);
  if (!snapshotClass) return await fail(look, `its ${kind.classes.kind} does not exist`);
  if (snapshotClass.driver !== LOCAL_PROVISIONER) return {};
  for (const claim of claims) await addSnapshotSourceFinalizer(claim, store);
  // Set the class, so that other snapshot controllers ignore this snapshot.
  const kept = withFinalizers(snapshot, kind.finalizers) ?? snapshot;
  const current = await store.update(kind.snapshots, kind.withClass(kept, nameOf(snapshotClass)));
  const { noun, title } = kind.words;
  const message = `Waiting for a ${noun} ${keyOf(snapshot)} to be created by the CSI driver.`;
  recorder.event(snapshot, 'Normal', { reason: `Creating${title}`, message });
  const wanted = kind.contentFor(current, { volumes, snapshotClass });
  const content = await store.createOnce(kind.contents, wanted);
  return await follow({ ...look, snapshot: current }, content);
}

/** Binds a snapshot to a pre-provisioned content. */
async function adopt<T extends AnySnapshot, C extends AnyContent>(
  look: Look<T, C>,
  content: C | undefined,
): Promise<ReconcileResult> {
  const { kind, snapshot, context } = look;
  const { store } = context;
  const what = kind.contents.kind;
  if (!content) return await fail(look, `there is no ${what} ${kind.namesOf(snapshot).given}`);
  if (content.spec.driver !== LOCAL_PROVISIONER) return {};
  const reference = kind.referenceOf(content);
  if (!refersByName(reference, snapshot) || reference.uid !== undefined) {
    return await fail(look, `its ${what} is for another ${kind.words.noun}`);
  }
  const kept = withFinalizers(snapshot, kind.finalizers);
  if (kept) await store.update(kind.snapshots, kept);
  const bound = kind.withReference(content, { ...reference, uid: uidOf(snapshot) });
  await store.update(kind.contents, withFinalizers(bound, [kind.contentFinalizer]) ?? bound);
  return {};
}

/** Copies the content's status to the snapshot. */
async function follow<T extends AnySnapshot, C extends AnyContent>(
  { kind, snapshot, context }: Look<T, C>,
  content: C,
): Promise<ReconcileResult> {
  const { store, recorder } = context;
  const isThere = isReady(content);
  if (isThere) await kind.complete?.(snapshot, content, store);
  const status = kind.statusFrom(content);
  if (!semanticEqual(status, snapshot.status ?? {})) {
    await store.updateStatus(kind.snapshots, { ...snapshot, status });
  }
  if (!isThere) return {};
  const { title } = kind.words;
  const message = `${title} ${keyOf(snapshot)} is ready to use.`;
  recorder.event(snapshot, 'Normal', { reason: `${title}Ready`, message });
  await kind.releaseClaims(snapshot, store);
  return {};
}

async function fail<T extends AnySnapshot, C extends AnyContent>(
  { kind, snapshot, context: { store, recorder, clock } }: Look<T, C>,
  why: string,
): Promise<ReconcileResult> {
  const message = waitingMessage(why);
  if (shouldReplaceMessage(message, snapshot.status?.error?.message)) {
    const error = { time: formatTime(clock.now()), message };
    const status = { ...snapshot.status, readyToUse: false, error };
    await store.updateStatus(kind.snapshots, { ...snapshot, status });
    const reason = `${kind.words.title}ContentCreationFailed`;
    recorder.event(snapshot, 'Warning', { reason, message });
  }
  return { requeueAfterMs: SOURCE_RETRY_MS };
}

/** Finalizes a snapshot. Its content is deleted first, unless it is retained. */
async function end<T extends AnySnapshot, C extends AnyContent>(
  { kind, snapshot, context }: Look<T, C>,
  content: C | undefined,
): Promise<ReconcileResult> {
  const { store } = context;
  const name = kind.namesOf(snapshot).className ?? '';
  if (isOfThirdPartyDriver(content, await store.find(kind.classes, { name }))) return {};
  const own = content && isBound(kind.referenceOf(content), snapshot) ? content : undefined;
  if (await kind.isHeldBack(snapshot, own, context)) return { requeueAfterMs: RETRY_MS };
  if (own?.spec.deletionPolicy === 'Delete') {
    if (!isTerminating(own)) await store.remove(kind.contents, { name: nameOf(own) });
    return { requeueAfterMs: RETRY_MS };
  }
  await kind.releaseClaims(snapshot, store);
  const free = withoutFinalizers(snapshot, kind.finalizersAtEnd);
  if (free) await store.update(kind.snapshots, free);
  return {};
}
