// The precautions against objects that would affect the original once a restore has created them.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quoted } from '../../../../core/base/pure/command.ts';
import { asDoubt, asNote, asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { membershipOf } from '../../../members/plan/membership.ts';
import { coordinationRecords } from '../../../members/read-coordination-records.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import { waysToReachOriginal, originalNamesOf, sharedFilesOf } from '../copies/reach.ts';
import { isolationChanges } from '../isolated/isolation-changes.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { isForCopy } from '../plan/decide-restore.ts';
import { isolatedCopyCommand } from '../request/restore-command.ts';
import type { CheckedRestore, Selected } from './precaution.ts';

export const doubtOfReach = ({ options }: CheckedRestore): Concern[] =>
  options.mayReachOriginal ? [] : [asDoubt('reaches-original', 'it can reach the original')];

const ADVICE_FOR_COPY =
  'for a copy that cannot reach the original, use --isolated with --new-namespace';
const ADVICE_FOR_CLUSTER =
  'this backup is of another cluster; if that still runs, leave these objects out with --exclude-kind, or use --isolated with --new-namespace';

/** Where a copy keeps the original's names, an object with such a name is its own. */
export const mayBeBesideOriginal = ({ decision }: CheckedRestore) =>
  isForCopy(decision) && !decision.keepsNames;

export async function sharedFiles(restore: CheckedRestore): Promise<Concern[]> {
  if (!mayBeBesideOriginal(restore) || restore.isIsolated) return [];
  const texts: string[] = [];
  for (const part of restore.created) texts.push(...(await sharedFileTexts(part, restore)));
  if (texts.length > 0 && !restore.options.mayReachOriginal) throw sharesFiles(texts);
  return texts.map((text) => asWarning('shared-files', text));
}

export async function sharedRecords(restore: CheckedRestore): Promise<Concern[]> {
  if (!mayBeBesideOriginal(restore)) return [];
  const texts: string[] = [];
  for (const part of restore.created) texts.push(...(await sharedRecordTexts(part, restore)));
  if (texts.length > 0 && !restore.options.mayReachOriginal) throw sharesRecords(texts, restore);
  return texts.map((text) => asWarning('shared-records', text));
}

/** It names no address, because the text around one may be a password. */
export async function changedAddresses({ created, exists }: CheckedRestore): Promise<Concern[]> {
  const all = created.flatMap(({ wanted }) => wanted);
  const changed = all.filter(({ hasOwnAddresses, skipped }) => hasOwnAddresses && !skipped);
  const names: string[] = [];
  for (const { object } of changed)
    if (!(await exists(object))) names.push(`${object.kind} ${nameOf(object)}`);
  const { object, original } = changed[0] ?? {};
  if (names.length === 0 || !object || !original) return [];
  const message = `the DNS names in namespace ${namespaceOf(original)} become those in ${namespaceOf(object)} in these objects: ${names.join(', ')}. Certificates and the data in volumes keep the old names, and \`helm upgrade\` can bring the original's addresses back`;
  return [asNote('changed-addresses', message)];
}

export async function reachOfNewObjects(restore: CheckedRestore): Promise<Concern[]> {
  const { created, decision, isIsolated } = restore;
  if (isIsolated) return [];
  const isCopy = isForCopy(decision);
  const notes: Concern[] = [];
  const reaching: string[] = [];
  for (const part of created) {
    reaching.push(...(await reachingObjects(part, restore)));
    const source = { backup: part.backup, set: decision.from.subject };
    for (const { object, text } of isCopy ? isolationChanges(part.wanted, source) : []) {
      // A NetworkPolicy gives a plain copy no access that it would lack without it.
      if (object.kind === 'NetworkPolicy')
        notes.push(
          asNote('network-policy', `${titleOf(object)} ${text}`, { object: titleOf(object) }),
        );
      else reaching.push(`${titleOf(object)} ${text}`);
    }
  }
  if (reaching.length === 0) return notes;
  return [
    ...notes,
    ...reaching.map((text) => asWarning('reaches-original', text)),
    asNote('reaches-original', isCopy ? ADVICE_FOR_COPY : ADVICE_FOR_CLUSTER),
    ...doubtOfReach(restore),
  ];
}

const willRun = ({ skipped }: ObjectToRestore) => !skipped || skipped.by === 'operator';

/** Only an original that still exists in this cluster counts. */
async function sharedFileTexts(
  { backup, wanted }: Selected,
  { exists }: CheckedRestore,
): Promise<string[]> {
  const texts: string[] = [];
  const originals = wanted.flatMap(({ original }) => original ?? []);
  for (const { object, earlier, original } of wanted.filter(willRun)) {
    const versions = [object, ...(earlier ?? [])];
    const volumes = new Set(versions.flatMap((version) => sharedFilesOf(version, originals)));
    if (volumes.size === 0 || !original) continue;
    // A set may have changed its kind since the backup, so its PVCs count as the original too.
    const signs = [
      original,
      ...backup.objects.filter(isClaim).filter((claim) => originals.includes(claim)),
    ];
    if (!(await someExists(signs, exists))) continue;
    texts.push(`${titleOf(object)} can write to the original's ${[...volumes].join(' and ')}`);
  }
  return texts;
}

/** A set under another name still has the original's configuration, which names those records. */
async function sharedRecordTexts(
  { backup, wanted }: Selected,
  { cluster: { client }, exists }: CheckedRestore,
): Promise<string[]> {
  const texts: string[] = [];
  for (const { object, original, skipped } of wanted) {
    if (skipped || !original || !isSet(original) || namespaceOf(object) !== namespaceOf(original))
      continue;
    const live = await coordinationRecords(client, [original]).catch(ignoring(isForbidden));
    const { coordination } = membershipOf(original, [...(live ?? []), ...backup.objects]);
    if (!coordination) continue;
    const names = [...new Set(coordination.records)];
    const claims = backup.objects.filter(
      (candidate) =>
        isClaim(candidate) &&
        namespaceOf(candidate) === namespaceOf(original) &&
        isMemberClaim(candidate, original),
    );
    if (!(await someExists([original, ...claims], exists))) continue;
    const where = names.length > 0 ? `ConfigMap ${names.join(', ')}` : 'their store';
    texts.push(`${titleOf(object)} would share the original's coordination records in ${where}`);
  }
  return texts;
}

function sharesRecords(texts: readonly string[], restore: CheckedRestore): OrdinalError {
  const message = `the copy could join the original and take over as its leader: ${texts.join('; ')}`;
  const action = `restore an isolated copy, from which you can also get single tables back, with ${quoted(isolatedCopyCommand(restore))}; or add --may-reach-original`;
  return new OrdinalError('ORD_RESTORE_REACH', message, { action });
}

async function someExists(objects: readonly KubernetesObject[], exists: CheckedRestore['exists']) {
  for (const object of objects) if ((await exists(object)) !== false) return true;
  return false;
}

function sharesFiles(texts: readonly string[]): OrdinalError {
  const message = `the copy could change or delete the original's files: ${texts.join('; ')}`;
  const action =
    'use --isolated with --new-namespace to mount them read-only, or add --may-reach-original to let it write to them';
  return new OrdinalError('ORD_RESTORE_REACH', message, { action });
}

async function reachingObjects(
  { backup, wanted }: Selected,
  { decision, exists }: CheckedRestore,
): Promise<string[]> {
  const namesIn = originalNamesOf(backup.objects);
  const isCopy = isForCopy(decision);
  const isElsewhere = decision.origin !== 'own';
  // Under its own name and in its own cluster, what is restored is the original.
  if (!isCopy && !isElsewhere) return [];
  const found = wanted.flatMap(({ object, skipped, original = object }) => {
    const around = { original, isCopy, isElsewhere, keepsNames: decision.keepsNames, namesIn };
    return skipped ? [] : waysToReachOriginal(object, around).map((text) => ({ object, text }));
  });
  const texts: string[] = [];
  for (const { object, text } of found)
    if (isCopy || !(await exists(object))) texts.push(`${titleOf(object)} ${text}`);
  return texts;
}
