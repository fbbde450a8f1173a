// `ordinal backup list`: prints the backups of a source, and checks their age.
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { systemClock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { abbreviatedList } from '../../core/volume-copy/plan/tar-messages.ts';
import {
  failedVerificationOf,
  type DescribedBackup,
  isVerified,
} from '../../tools/backup/format/backup-description.ts';
import {
  backupScopeOf,
  namespaceIn,
  namespaceScope,
  type ClusterIdentity,
} from '../../tools/backup/format/backup-format.ts';
import {
  groupByCluster,
  clusterLabels,
  readClusterIdentity,
  legacyClusterIdOf,
  clusterOriginOf,
} from '../../tools/backup/format/cluster-id.ts';
import { futureWarnings, inOrderOfTime } from '../../tools/backup/format/future-backups.ts';
import { isPartial } from '../../tools/backup/format/partial.ts';
import { backupViewsWithScope, namespacesIn } from '../../tools/backup/format/scope-view.ts';
import { damagedVerificationsWarning } from '../../tools/backup/format/verifications.ts';
import type { HistoryBreak } from '../../tools/backup/format/volume-record.ts';
import { listBackups, type ListedBackup } from '../../tools/backup/read/read-backup.ts';
import { backupPathOf } from '../../tools/backup/restore/request/restore-command.ts';
import {
  staleBackups,
  unverifiedBackups,
  type AgeLimit,
  smallerVolumeWarnings,
} from '../../tools/backup/retention/backup-age.ts';
import {
  heldBackups,
  volumeLossText,
  releaseCommand,
  restoreAdvice,
  SMALLER_HOLD_TEXT,
} from '../../tools/backup/retention/holds.ts';
import { failedVerificationText } from '../../tools/backup/retention/last-backup.ts';
import { manyHoldsWarnings } from '../../tools/backup/retention/many-holds.ts';
import { overdueBackups } from '../../tools/backup/retention/overdue-backups.ts';
import { hasRules, type RetentionPolicy } from '../../tools/backup/retention/retention.ts';
import {
  selectForAgeCheck,
  selectBackupsToList,
} from '../../tools/backup/retention/select-listed.ts';
import { isOnlySmaller } from '../../tools/backup/retention/volume-loss.ts';
import { openLocation, type OpenedLocation } from '../../tools/backup/storage/open-location.ts';
import {
  printJson,
  printFitted as print,
  tableText,
  type OutputOption,
} from '../print-untrusted.ts';
import { warn } from '../until-interrupted.ts';

export interface ListOptions extends ClusterOptions, OutputOption, RetentionPolicy {
  readonly maxAge?: number;
  readonly verified?: boolean;
  readonly thisCluster?: boolean;
  readonly allNamespaces?: boolean | undefined;
  readonly excludeNamespace?: readonly string[] | undefined;
}

/**
 * Prints the backups in `from`, without needing a cluster. With `set`, prints only the backups of
 * that set and the larger backups that contain it.
 */
export async function printBackups(
  from: string,
  set: string | undefined,
  options: ListOptions,
): Promise<void> {
  const { maxAge: maxAgeMs, verified } = options;
  if (maxAgeMs === undefined && (verified || options.thisCluster || hasRules(options))) {
    const message =
      '`backup list` takes --verified, --this-cluster and the --keep options only with --max-age';
    const action = 'add --max-age, or delete backups with `ordinal backup prune`';
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  const { place, backup } = await openLocation(from, process.env);
  const all = await listBackups(place);
  const nowMs = systemClock.now();
  const inOrder = inOrderOfTime(all, nowMs);
  const held = heldBackups(inOrder);
  const clusters = clusterLabels(all);
  const named = all.filter(({ name }) => name === (backup ?? name));
  const { backups, scopes } = selectBackupsToList(named, { ...options, set });
  if (backups.length === 0) {
    const subject =
      set ??
      (options.allNamespaces
        ? 'the cluster'
        : options.namespace && `namespace ${options.namespace}`);
    throw new OrdinalError(
      'ORD_BACKUP_MISSING',
      `there is no backup${subject ? ` of ${subject}` : ''} in ${from}`,
    );
  }
  const summaries: Summary[] = [];
  for (const listedBackup of backups) {
    const isArchived =
      listedBackup.isArchived === true || (await place.isArchived?.(listedBackup.name)) === true;
    if (listedBackup.hasDamagedVerifications) warn(damagedVerificationsWarning(listedBackup.name));
    summaries.push(
      summaryOf({ ...listedBackup, isArchived }, held, clusters.get(listedBackup.name)),
    );
  }
  const isAsked = (namespace: string) =>
    (set ?? options.namespace) === undefined || scopes.includes(namespaceScope(namespace));
  const here = options.thisCluster ? await identityOfCluster(options) : undefined;
  const own = named.filter(({ info }) => !here || clusterOriginOf(info, here) === 'own');
  const namespaces = namespacesIn(own)
    .filter(isAsked)
    .map((namespace) => namespaceSummary(namespace, own));
  if (options.output === 'json')
    printJson({
      backups: summaries.map((one) => ({ ...one, source: backupPathOf(from, one.name) })),
      ...(namespaces.length > 0 && { namespaces }),
    });
  else {
    printSummaries(summaries, namespaces, backups);
    printHolds(backups, { held, all }, scopes);
  }
  for (const warning of futureWarnings(
    backups.map(({ name }) => name),
    nowMs,
  ))
    warn(...warning);
  if (maxAgeMs === undefined) return;
  const counted = selectForAgeCheck(named, { ...options, set }, { nowMs, here });
  if (groupByCluster(counted.judged).length > 1 && !here)
    warn('this check counts the backups of several clusters; --this-cluster counts only one');
  const counting = { all: inOrder, policy: options, source: from };
  for (const warning of backup ? [] : manyHoldsWarnings(counted.judged, counting)) warn(warning);
  const limit = { nowMs, maxAgeMs, scopes: counted.scopes, verified, all, place };
  await checkAge(counted.judged, limit, options);
}

function printSummaries(
  summaries: readonly Summary[],
  namespaces: readonly ReturnType<typeof namespaceSummary>[],
  backups: readonly ListedBackup[],
): void {
  const header = ['NAME', 'CREATED', 'CONTENTS', 'SIZE', 'STATE', 'VERIFICATION', 'CLUSTER'];
  print(tableText([header, ...summaries.map(rowOf)]));
  printNamespaces(namespaces);
  for (const backup of backups) {
    for (const { what, reason } of backup.info?.leftOut ?? [])
      print(`${backup.name} lacks ${what}: ${reason}\n`);
    if (failedVerificationOf(backup)) print(`${failedVerificationText(backup)}\n`);
  }
}

async function identityOfCluster(options: ClusterOptions): Promise<ClusterIdentity> {
  const { openCluster } = await import('../../cluster/host/connection/open-cluster.ts');
  const { client, namespace } = openCluster(options);
  const here = await readClusterIdentity(client, namespace);
  if (legacyClusterIdOf(here) !== undefined) return here;
  const action = `allow this account to get the namespace kube-system or ${namespace}`;
  throw new OrdinalError('ORD_BACKUP_WHAT', 'this cluster cannot be identified', { action });
}

async function checkAge(
  backups: readonly DescribedBackup[],
  limit: AgeLimit & Pick<OpenedLocation, 'place'>,
  policy: RetentionPolicy,
) {
  for (const warning of smallerVolumeWarnings(backups, limit)) warn(warning);
  const stale = staleBackups(backups, limit);
  const overdue = await overdueBackups(backups, { ...limit, policy });
  if (overdue.length > 0) {
    stale.push(
      `retention has not deleted ${abbreviatedList(overdue)}; if the bucket locks objects, set --keep-within to at least that period`,
    );
  }
  const unverified = limit.verified ? unverifiedBackups(backups, limit) : [];
  if (stale.length > 0) {
    const action =
      'check the Jobs that take and verify the backups; after a break, restore the earlier data or release its backup; if you leave a namespace out on purpose, pass --exclude-namespace here too';
    throw new OrdinalError('ORD_BACKUP_STALE', [...stale, ...unverified].join('; '), { action });
  }
  if (unverified.length === 0) return;
  const action =
    'read the log of the last verification; it cannot isolate its copy in a cluster that does not enforce NetworkPolicies';
  throw new OrdinalError(
    'ORD_BACKUP_STALE',
    `the backups are recent, but ${unverified.join('; ')}`,
    { action },
  );
}

function namespaceSummary(namespace: string, backups: readonly DescribedBackup[]) {
  const views = backupViewsWithScope(backups, namespaceScope(namespace));
  const newest = backups.findLast(({ name }) => backupScopeOf(name) === 'all')!;
  const view = views.find(({ name }) => name === newest.name);
  const absence = newest.info?.excluded?.includes(namespace) ? 'excluded' : 'absent';
  return {
    namespace,
    state: view ? (failedVerificationOf(view) ? 'failed' : stateOf(view)) : absence,
    lastComplete: views.findLast(({ info }) => info && !info.previous && !isPartial(info))?.name,
    lastVerified: views.findLast(isVerified)?.name,
  };
}

function printNamespaces(namespaces: readonly ReturnType<typeof namespaceSummary>[]): void {
  if (namespaces.length === 0) return;
  const rows = namespaces.map((summary) => [
    summary.namespace,
    summary.state,
    summary.lastComplete ?? 'none',
    summary.lastVerified ?? 'none',
  ]);
  print(
    `\n${tableText([['NAMESPACE', 'IN THE LAST BACKUP', 'LAST COMPLETE', 'LAST VERIFIED'], ...rows])}`,
  );
}

type Holds = ReadonlyMap<string, readonly HistoryBreak[]>;

/**
 * Prints the holds on the listed backups, and on other backups that are held because of a break
 * before a listed one.
 */
function printHolds(
  backups: readonly ListedBackup[],
  { held, all }: { readonly held: Holds; readonly all: readonly DescribedBackup[] },
  scopes: readonly string[],
): void {
  const names = new Set(backups.map(({ name }) => name));
  const isAsked = ({ group }: HistoryBreak) =>
    scopes.some((scope) => scope === 'all' || namespaceIn(scope) === namespaceIn(group));
  for (const [name, holds] of held) {
    for (const hold of holds.filter(isAsked)) {
      if (!names.has(name) && !names.has(hold.after)) continue;
      if (isOnlySmaller(hold)) {
        print(
          `${name} is held, because ${volumeLossText(hold)} after it. ${SMALLER_HOLD_TEXT}. To end that now, run ${releaseCommand(name, hold)}\n`,
        );
        continue;
      }
      const { info } = all.findLast((backup) => backup.info?.breaks?.includes(hold)) ?? {};
      const advice =
        hold.state === 'settled'
          ? 'The data has been restored or has returned since. If you no longer need this backup, run'
          : `${restoreAdvice(hold, { all, info })}. If that data is no longer needed, run`;
      print(
        `${name} is held, because there is a break before ${hold.after}: ${volumeLossText(hold)}. ${advice} ${releaseCommand(name, hold)}\n`,
      );
    }
  }
}

/** One backup, as `--output json` prints it. */
type Summary = ReturnType<typeof summaryOf>;

function summaryOf(backup: ListedBackup, held: Holds, cluster: string | undefined) {
  const { name, info, size, isArchived, verifications = [] } = backup;
  const verified = verifications.length > 0 ? 'passed' : 'none';
  return {
    name,
    created: info?.created,
    contents: info && (info.set ?? 'everything'),
    cluster,
    membersIn: info?.divided?.[0]?.cluster,
    bytes: size,
    state: stateOf(backup),
    archived: isArchived,
    held: held.has(name),
    afterBreak: !!info?.breaks?.some(
      (historyBreak) =>
        historyBreak.state !== 'settled' &&
        !isOnlySmaller(historyBreak) &&
        held.has(historyBreak.before),
    ),
    leftOut: info?.leftOut ?? [],
    verification: failedVerificationOf(backup) ? 'failed' : verified,
    verifications,
  };
}

function stateOf({ info, isArchived }: DescribedBackup): string {
  if (!info) return isArchived ? 'archived' : 'damaged';
  if (info.previous) return 'replaced data';
  return isPartial(info) ? 'partial' : 'complete';
}

function rowOf({ name, created, contents, membersIn, bytes, state, ...one }: Summary): string[] {
  if (contents === undefined) return [name, '', '', formatBytes(bytes), state, '', ''];
  const remarks = [
    one.afterBreak && 'after a break',
    one.held && 'held',
    one.archived && 'archived',
  ];
  const tried = new Set(one.verifications.map(({ scope }) => scope.split('.')[0]));
  const isShare = contents === 'everything' && one.verification === 'passed';
  return [
    name,
    `${created}`,
    membersIn ? `${contents} (members in ${membersIn})` : contents,
    formatBytes(bytes),
    [state, ...remarks].filter(Boolean).join(', '),
    isShare ? `passed in ${[...tried].join(', ')}` : one.verification,
    one.cluster ?? '',
  ];
}
