// VolSync's ReplicationSource has the time of its last successful synchronization.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { fieldOf, listAt } from '../../../lint/plan/effect/fields.ts';
import { kindAndNameOf } from '../../../lint/plan/object-names.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import { isUnchangedSince } from './edits.ts';
import { intervalOf } from './interval.ts';
import { EvidenceByClaim, type BackupSource, type BackupEvidence } from './source.ts';

const SOURCES = 'replicationsources.volsync.backube';
/** The movers that mirror a PVC to another PVC or to a bucket. */
const MIRRORS = ['rsync', 'rsyncTLS', 'syncthing', 'rclone'];
/** Kopia is a mover of a widely used fork. */
const ARCHIVERS = ['restic', 'kopia'];
const UNIT_MS: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1000 };

export const volsync: BackupSource = {
  name: 'VolSync',
  resources: [SOURCES],
  index(inventory) {
    const traces = new EvidenceByClaim();
    const repositories = new EvidenceByClaim();
    for (const source of objectsOf(inventory, SOURCES)) {
      for (const name of moverClaimsOf(source)) {
        repositories.add(namespaceOf(source), name, [{ isTarget: true }]);
      }
      traces.add(namespaceOf(source), fieldOf(source, 'spec.sourcePVC'), [
        traceOf(source),
        ...failureOf(source),
      ]);
    }
    return ({ claim, workloads }) => [
      ...traces.of(namespaceOf(claim), nameOf(claim)),
      ...(workloads.length === 0 ? repositories.of(namespaceOf(claim), nameOf(claim)) : []),
    ];
  },
};

/**
 * The PVCs that a mover mounts besides the source PVC, in order to reach a repository in a folder.
 */
const moverClaimsOf = (source: KubernetesObject) =>
  ARCHIVERS.flatMap((mover) => listAt(source, `spec.${mover}.moverVolumes`)).flatMap(
    (moverVolume) => fieldOf(moverVolume, 'volumeSource.persistentVolumeClaim.claimName') ?? [],
  );

const failureOf = (source: KubernetesObject): BackupEvidence[] =>
  fieldOf(source, 'status.latestMoverStatus.result') === 'Failed'
    ? [{ doubt: `The last run of ${kindAndNameOf(source)} has failed.` }]
    : [];

function traceOf(source: KubernetesObject): BackupEvidence {
  const doubt = (text: string) => ({ doubt: `${kindAndNameOf(source)} ${text}.` });
  if (MIRRORS.some((mover) => fieldOf(source, `spec.${mover}`))) {
    return doubt('mirrors it, and so also repeats each deletion');
  }
  const atMs = timeOf(fieldOf(source, 'status.lastSyncTime'));
  if (atMs === undefined) return doubt('has never succeeded');
  // The restic mover reports success for an empty volume, although it stores nothing.
  const isEmpty = /Directory is empty/.test(
    String(fieldOf(source, 'status.latestMoverStatus.logs')),
  );
  if (isEmpty) return doubt('found the volume empty, and stored nothing');
  if (fieldOf(source, 'spec.external')) {
    return { ...doubt('has an external provider, which may only mirror it'), proof: 'absent' };
  }
  const startMs = atMs - wholeSecondsMs(String(fieldOf(source, 'status.lastSyncDuration')));
  const isOfThisSpec = ['spec.sourcePVC', 'spec.restic.repository']
    .filter((path) => fieldOf(source, path) !== undefined)
    .every((path) => isUnchangedSince(source, path, startMs));
  const intervalMs = intervalOf(fieldOf(source, 'spec.trigger.schedule'));
  const isOfLiveFiles = ARCHIVERS.some((mover) =>
    /^(Direct|None)$/.test(String(fieldOf(source, `spec.${mover}.copyMethod`))),
  );
  if (isOfThisSpec) return { atMs, startMs, intervalMs, isOfLiveFiles, isSeparateSnapshot: true };
  const text = 'may have been changed since its last success, so only its next one will count';
  return { atMs, startMs, intervalMs, unconfirmed: doubt(text).doubt };
}

/**
 * Parses a Go duration such as `1h2m3.5s`. Fractions are dropped, as in the timestamps of objects.
 */
const wholeSecondsMs = (duration: string) =>
  [...duration.matchAll(/(\d+)(?:\.\d+)?(h|m(?!s)|s)/g)].reduce(
    (sum, [, amount, unit = '']) => sum + Number(amount) * (UNIT_MS[unit] ?? 0),
    0,
  );
