// What a restore refuses, reports or asks before it creates anything, because it would affect the
// original application or pass over newer data.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNotFound,
  StatusError,
} from '../../../../core/api/meta/status-error.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { KindFinder } from '../../../../core/client/kind-finder.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { listVolumes } from '../../../../core/volume-guard/guard.ts';
import { identityOf, originOf } from '../../format/cluster-id.ts';
import type { ReadBackup } from '../../format/read-backup.ts';
import { memberClaimParts } from '../../../../core/api/ordinal/members.ts';
import type { SetName } from '../../objects/set-name.ts';
import { isClaim, titleOf } from '../../objects/stored-objects.ts';
import { planIsolation } from '../isolated/isolate-copy.ts';
import { storedSubject } from '../in-place/in-place-plan.ts';
import { collectionOf } from '../objects/create-objects.ts';
import { objectsToRestore } from '../isolated/isolated-objects.ts';
import type { RestoreSelection, ObjectToRestore } from '../objects/restore-selection.ts';
import { waysToReachOriginal, servicesByNamespace, sharedFilesOf } from './reach.ts';
import { releasedVolumes, reserveVolumeAdvice, swapVolumeAdvice } from './released-volumes.ts';
import { droppedDataSources } from './data-sources.ts';
import { refuseUnmountedClaims } from '../claims/unmounted-claims.ts';
import { isolationChanges } from '../isolated/isolation-changes.ts';
import { withoutLostVolumes } from '../../../../core/client/lost-volumes.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { isMemberClaim, isSet } from '../../objects/set-objects.ts';
import { runsPatroni } from '../copies/patroni.ts';
import { coordinationRecords, isCoordinationRecord } from '../in-place/coordination-records.ts';
import { restoreRecordFor, type ReplaceOptions } from '../in-place/previous-data.ts';

export interface PrecautionOptions {
  /** Restores a copy into `newNamespace` that cannot affect the original. */
  readonly isolated?: boolean | undefined;
  /** Restores although the result can write to the original's files, or cannot be isolated. */
  readonly mayReachOriginal?: boolean | undefined;
  /** Is called after warnings that the user should read first. False ends the restore. */
  readonly confirm?: ((question: string) => Promise<boolean>) | undefined;
}

interface Planned {
  readonly parts: readonly ReadBackup[];
  readonly set: SetName | undefined;
  /** A volume is much smaller than in an earlier backup, which a warning has named. */
  readonly isSmaller: boolean;
  /** A warning has named a way from the copy that is refreshed to its original. */
  readonly reaches?: boolean;
  readonly options: PrecautionOptions &
    ReplaceOptions &
    Omit<RestoreSelection, 'set'> & {
      readonly inPlace?: boolean | undefined;
    };
}

/** Undefined if the user may not find out. */
type Exists = (object: KubernetesObject) => Promise<boolean | undefined>;

interface Part {
  readonly backup: ReadBackup;
  readonly wanted: readonly ObjectToRestore[];
  readonly exists: Exists;
  readonly isCopy: boolean;
}

/**
 * Changes nothing. Returns the warnings to give when the restore has ended. Throws OrdinalError
 * `ORD_RESTORE_REACH` or `ORD_RESTORE_DECLINED`.
 */
export async function takePrecautions(
  client: Client,
  { parts, set, options, isSmaller, reaches }: Planned,
  { warn }: OperationContext,
): Promise<string[]> {
  const { newName, newNamespace, isolated, mayReachOriginal, ordinal } = options;
  const isReplacing = options.inPlace === true || ordinal !== undefined;
  const exists = existenceIn(client);
  const [doubts, afterwards]: [string[], string[]] = [[], []];
  if (isSmaller) doubts.push('an earlier backup has much more data');
  if (reaches) doubts.push('it can reach the original');
  for (const backup of parts.filter(({ objects }) => objects.length > 0)) {
    const subject = set && isReplacing ? storedSubject(backup, set) : set;
    const wanted = objectsToRestore(backup, { ...options, set: subject });
    const isMoved = ({ object, original }: ObjectToRestore) =>
      namespaceOf(object) !== namespaceOf(original ?? {});
    const isCopy = newName !== undefined || (newNamespace !== undefined && wanted.some(isMoved));
    const part = { backup, wanted, exists, isCopy };
    if (!isReplacing) await refuseUnmountedClaims(client, wanted, 'nothing was restored');
    if (isolated)
      await planIsolation(client, { ...part, namespace: newNamespace!, mayReachOriginal });
    const shared = isCopy && !isolated ? await sharedFiles(part) : [];
    if (shared.length > 0 && !mayReachOriginal) throw sharesFiles(shared);
    const records = isCopy ? await sharedRecords(client, part) : [];
    if (records.length > 0 && !mayReachOriginal)
      throw sharesRecords(records, { backup, options, set });
    const reaching = isolated || isReplacing ? [] : await reachingObjects(client, part);
    for (const { object, text } of isCopy && !isolated
      ? isolationChanges(wanted, { backup, set })
      : []) {
      // A NetworkPolicy gives a plain copy no access that it would lack without it.
      if (object.kind === 'NetworkPolicy') warn(`${titleOf(object)} ${text}`);
      else reaching.push(`${titleOf(object)} ${text}`);
    }
    for (const text of [...shared, ...records, ...reaching]) warn(`warning: ${text}`);
    if (reaching.length > 0) warn(isCopy ? ADVICE_FOR_COPY : ADVICE_FOR_CLUSTER);
    if (reaching.length > 0 && !mayReachOriginal) doubts.push('it can reach the original');
    for (const { object, text } of isCopy ? [] : droppedDataSources(wanted))
      if (!(await exists(object))) warn(`warning: ${text}`);
    const claims = isCopy ? [] : restoredClaims(wanted, ordinal);
    const volumes = (claims.length > 0 && (await listVolumes(client))) || [];
    const released = releasedVolumes(claims, { volumes, backup: backup.name });
    const isNamed = (volume: KubernetesObject) =>
      released.some((one) => one.volume === nameOf(volume));
    const usable = (await withoutLostVolumes(client, volumes.filter(isNamed))).map(nameOf);
    for (const one of released.filter(({ volume }) => usable.includes(volume))) {
      const swapping = `warning: ${swapVolumeAdvice(one, backup.objects)}`;
      const isMissing = !isReplacing && !(await exists(one.claim));
      warn(isMissing ? `warning: ${reserveVolumeAdvice(one)}` : swapping);
      afterwards.push(swapping);
      doubts.push('a Released volume may have newer data');
    }
  }
  const question = `Restore although ${[...new Set(doubts)].join(', and ')}?`;
  if (doubts.length > 0 && (await options.confirm?.(question)) === false)
    throw new OrdinalError('ORD_RESTORE_DECLINED', 'the restore was declined, and changed nothing');
  return afterwards;
}

const ADVICE_FOR_COPY =
  'for a copy that cannot reach the original, use --isolated with --new-namespace';
const ADVICE_FOR_CLUSTER =
  'this backup is of another cluster; if that still runs, leave these objects out with --exclude-kind, or use --isolated with --new-namespace';

function restoredClaims(wanted: readonly ObjectToRestore[], ordinal: number | undefined) {
  const isOfMember = (claim: PersistentVolumeClaim) =>
    wanted.some(({ object }) => memberClaimParts(nameOf(claim), object)?.ordinal === `${ordinal}`);
  return wanted
    .flatMap(({ object, volume }) => (volume && isClaim(object) ? object : []))
    .filter((claim) => ordinal === undefined || isOfMember(claim));
}

const willRun = ({ skipped }: ObjectToRestore) => !skipped || skipped.by === 'operator';

/** Only an original that still exists in this cluster counts. */
async function sharedFiles({ backup, wanted, exists }: Part): Promise<string[]> {
  const texts: string[] = [];
  const originals = wanted.flatMap(({ original }) => original ?? []);
  for (const { object, earlier, original } of wanted.filter(willRun)) {
    const versions = [object, ...(earlier ?? [])];
    const volumes = new Set(versions.flatMap((one) => sharedFilesOf(one, originals)));
    if (volumes.size === 0 || !original) continue;
    // A set may have changed its kind since the backup, so its PVCs count as the original too.
    const signs = [
      original,
      ...backup.objects.filter(isClaim).filter((one) => originals.includes(one)),
    ];
    if (!(await someExists(signs, exists))) continue;
    texts.push(`${titleOf(object)} can write to the original's ${[...volumes].join(' and ')}`);
  }
  return texts;
}

/** A set under another name still has the original's configuration, which names those records. */
async function sharedRecords(client: Client, { backup, wanted, exists }: Part): Promise<string[]> {
  const texts: string[] = [];
  for (const { object, original, skipped } of wanted) {
    if (skipped || !original || !isSet(original) || namespaceOf(object) !== namespaceOf(original))
      continue;
    const live = await coordinationRecords(client, [original]).catch(ignoring(isForbidden));
    const stored = backup.objects.filter((one) => isCoordinationRecord(one, [original]));
    const names = [...new Set([...(live ?? []), ...stored].map(nameOf))];
    const claims = backup.objects.filter(
      (one) =>
        isClaim(one) && namespaceOf(one) === namespaceOf(original) && isMemberClaim(one, original),
    );
    if (names.length === 0 && !runsPatroni(original)) continue;
    if (!(await someExists([original, ...claims], exists))) continue;
    const where = names.length > 0 ? `ConfigMap ${names.join(', ')}` : "Patroni's store";
    texts.push(`${titleOf(object)} would share the original's coordination records in ${where}`);
  }
  return texts;
}

function sharesRecords(
  texts: readonly string[],
  { backup, options, set }: Pick<Planned, 'options' | 'set'> & { readonly backup: ReadBackup },
): OrdinalError {
  const { source } = restoreRecordFor({ options, backup });
  const namespace = set?.namespace ?? namespaceOf(backup.objects[0]!);
  const copy = [
    '--new-namespace',
    `${namespace}-${options.newName}`.replaceAll('.', '-'),
    '--isolated',
  ];
  const words = [
    'restore',
    source,
    ...(options.set ? [options.set] : []),
    '-n',
    namespace,
    ...copy,
  ];
  const message = `the copy could join the original and take over as its leader: ${texts.join('; ')}`;
  const action = `restore an isolated copy, from which you can also get single tables back, with ${quotedCommand('ordinal', ...words)}; or add --may-reach-original`;
  return new OrdinalError('ORD_RESTORE_REACH', message, { action });
}

async function someExists(objects: readonly KubernetesObject[], exists: Exists) {
  for (const object of objects) if ((await exists(object)) !== false) return true;
  return false;
}

function sharesFiles(texts: readonly string[]): OrdinalError {
  const message = `the copy could change or delete the original's files: ${texts.join('; ')}`;
  const action =
    'use --isolated with --new-namespace to mount them read-only, or add --may-reach-original to let it write to them';
  return new OrdinalError('ORD_RESTORE_REACH', message, { action });
}

async function reachingObjects(client: Client, part: Part): Promise<string[]> {
  const { backup, wanted, exists, isCopy } = part;
  const services = servicesByNamespace(backup.objects);
  const here = await identityOf(client, backup.info.set?.split('/')[0]);
  const isElsewhere = originOf(backup.info, here) !== 'own';
  // Under its own name and in its own cluster, what is restored is the original.
  if (!isCopy && !isElsewhere) return [];
  const found = wanted.flatMap(({ object, skipped, original = object }) => {
    const near = services.get(namespaceOf(original)) ?? [];
    const around = { original, isCopy, isElsewhere, services: near };
    return skipped ? [] : waysToReachOriginal(object, around).map((text) => ({ object, text }));
  });
  const texts: string[] = [];
  for (const { object, text } of found)
    if (isCopy || !(await exists(object))) texts.push(`${titleOf(object)} ${text}`);
  return texts;
}

function existenceIn(client: Client): Exists {
  const kinds = new KindFinder(client);
  return async (object) => {
    try {
      const kind = await kinds.find(object);
      if (!kind) return false;
      const path = `${collectionOf(object, kind)}/${encodeURIComponent(nameOf(object))}`;
      return !!(await client.transport.request({ method: 'GET', path }));
    } catch (error) {
      // The restore itself reports an object that it cannot read or that is malformed.
      if (!(error instanceof StatusError || error instanceof OrdinalError)) throw error;
      return isNotFound(error) ? false : undefined;
    }
  };
}
