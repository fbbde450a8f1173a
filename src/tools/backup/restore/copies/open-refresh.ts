// `ordinal restore --new-namespace NAME --in-place` refreshes a copy: it gets the original's data,
// and keeps all else. This module prepares and checks that; it changes nothing.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { commandOf, quoted } from '../../../../core/base/pure/command.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { backupObjects } from '../../create/backup-objects.ts';
import type { ReadBackup } from '../../format/read-backup.ts';
import { isRenderedBy } from '../../objects/helm-release.ts';
import { isSet } from '../../objects/set-objects.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { CLAIM_SUBJECT, isSetName, type SetName } from '../../objects/set-name.ts';
import { isClaim } from '../../objects/stored-objects.ts';
import { restoreArguments } from '../../plan/restore-record.ts';
import { listBlockingRestores } from '../../unfinished/read-unfinished.ts';
import { claimWorkloads, listWorkloads } from '../blockers/claim-workloads.ts';
import { viewNamespace } from '../claims/claim-facts.ts';
import { storedSubject } from '../in-place/in-place-plan.ts';
import { restoreRecordFor, type ReplaceOptions } from '../in-place/previous-data.ts';
import { isolationOf } from '../isolated/storage-access.ts';
import { selectObjects } from '../objects/restore-selection.ts';
import { reachOfLiveCopy } from '../precautions/reach.ts';
import { takePrecautions, type PrecautionOptions } from '../precautions/take-precautions.ts';
import { backupForCopy, partsOfCopy, subjectIn } from './backup-for-copy.ts';
import { checkCopiedDatabases } from './check-copied-databases.ts';

interface Refresh<Options> {
  /** The backup and the subject of the original. */
  readonly backup: ReadBackup;
  readonly set: SetName;
  /** The namespace of the copy. */
  readonly namespace: string;
  readonly options: Options;
}

type Options = ReplaceOptions & PrecautionOptions;

/**
 * Returns the backup, the subject and the options for a restore in place of the copy. `reaches` is
 * true if a warning has named a way from the copy to the original.
 */
export async function openRefresh<Given extends Options>(
  cluster: OpenCluster,
  refresh: Refresh<Given>,
  work: OperationContext,
) {
  const { client } = cluster;
  const { namespace, options: asked } = refresh;
  const subject = storedSubject(refresh.backup, refresh.set);
  const set = subjectIn(refresh.set, namespace);
  const word = set.kind === 'Namespace' ? `namespace/${namespace}` : asked.set;
  const options = { ...asked, set: word, newNamespace: undefined, isolated: undefined };
  const isolation = await isolationOf(client, namespace);
  if (asked.isolated && !isolation) {
    const message = `--isolated cannot isolate the existing copy in namespace ${namespace}`;
    const action = 'omit --isolated, or omit --in-place and name an unused namespace';
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  const { backup: used, workloads, missing } = await partsInUse(cluster, refresh, work);
  const original = { backup: used, subject, isIsolated: !!isolation };
  const backup = backupForCopy(original, { namespace, workloads });
  const opened = { backup, set, options, reaches: false };
  // A restore that has begun to write must be able to finish.
  const begun = await listBlockingRestores(client, namespace);
  if (begun.some((one) => one.backup === backup.name && one.data === 'replaced')) return opened;

  if (missing.length > 0) {
    const creation = { ...asked, newNamespace: namespace, inPlace: false, isolated: !!isolation };
    const planned = { parts: [used], set: subject, isSmaller: false, options: creation };
    await takePrecautions(client, planned, work);
  }
  const record = restoreRecordFor({ options, backup });
  const again = commandOf(
    'ordinal',
    ...restoreArguments(record, namespace),
    ...previousFlags(asked),
  );
  const isCutOff = isolation === 'complete';
  const mayReach = asked.mayReachOriginal === true;
  await checkCopiedDatabases(client, { backup, set, workloads, again, isCutOff, mayReach }, work);
  const live = await objectsOfCopy(cluster, { set, workloads }, work);
  const { shared, reaching } = reachOfLiveCopy(
    live,
    subjectObjects(refresh.backup.objects, subject),
  );
  if (shared.length > 0 && !mayReach) {
    const message = `with the original's data, the copy could change or delete the original's files: ${shared.join('; ')}`;
    const action = 'mount them read-only in the copy, or add --may-reach-original';
    throw new OrdinalError('ORD_RESTORE_REACH', message, { action });
  }
  const warnings = [...shared, ...(isCutOff ? [] : reaching)];
  for (const text of warnings) work.warn(`warning: ${text}`);
  work.warn(
    isCutOff
      ? `namespace ${namespace} stays isolated; the data has the original's passwords`
      : "the data has the original's passwords and addresses, and what is in volumes is not checked",
  );
  return { ...opened, reaches: warnings.length > 0 && !mayReach };
}

const previousFlags = ({ previousTo, keepPrevious, discardPrevious }: Options) => [
  ...(previousTo ? [`--previous-to=${previousTo}`] : []),
  ...(keepPrevious ? ['--keep-previous'] : []),
  ...(discardPrevious ? ['--discard-previous'] : []),
];

/** The backup without what the copy does not use. Throws if there is no copy. */
async function partsInUse(
  { client }: OpenCluster,
  { backup, set, namespace, options }: Refresh<Options>,
  { warn }: OperationContext,
) {
  const subject = storedSubject(backup, set);
  // This reports a subject that the backup lacks.
  selectObjects(backup, { set: subject });
  const stored = subjectObjects(backup.objects, subject);
  const workloads = await listWorkloads(client, namespace);
  const { claims } = await viewNamespace(client, namespace);
  const { missing, leftOut } = partsOfCopy(stored, { workloads, claims });
  const objects = backup.objects.filter((one) => !leftOut.includes(one));
  if (stored.some(isClaim) && !subjectObjects(objects, subject).some(isClaim)) {
    const { source, set: word } = restoreRecordFor({ options, backup });
    const words = [source, word, '-n', set.namespace, '--new-namespace', namespace];
    const message = `namespace ${namespace} has no copy of ${set.kind} ${set.name} whose data could be replaced`;
    const action = `to create one, run ${quoted(commandOf('ordinal', 'restore', ...words))}`;
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  if (leftOut.length > 0) {
    const names = abbreviatedList(leftOut.map((one) => `${one.kind} ${nameOf(one)}`));
    warn(`left out, because the copy does not have them: ${names}`);
  }
  return { backup: { ...backup, objects }, workloads, missing };
}

async function objectsOfCopy(
  cluster: OpenCluster,
  { set, workloads }: { set: SetName; workloads: readonly KubernetesObject[] },
  { warn }: OperationContext,
): Promise<readonly KubernetesObject[]> {
  if (set.kind === CLAIM_SUBJECT)
    return claimWorkloads([set.name], { live: workloads, stored: [], pods: [] }).map(
      ({ object }) => object,
    );
  const kind = workloads.find((one) => isSet(one) && nameOf(one) === set.name)?.kind;
  try {
    const read = await backupObjects(cluster, isSetName(set) && kind ? { ...set, kind } : set);
    for (const { what, reason } of read.leftOut) warn(`not checked: ${what}: ${reason}`);
    return read.objects;
  } catch (error) {
    // The copy has only its PVCs left, or Helm has not installed it.
    if (!(error instanceof OrdinalError) || error.code !== 'ORD_BACKUP_WHAT') throw error;
    return set.kind === 'Helm release'
      ? workloads.filter((one) => isRenderedBy(one, set.name))
      : [];
  }
}
