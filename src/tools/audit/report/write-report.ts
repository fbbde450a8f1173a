// Turns the findings into a report, with commands for the user's shell and cluster.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isStoppedObject } from '../../../core/api/ordinal/stopped-objects.ts';
import {
  bytesOf,
  capacityOf,
  percentagesOf,
  sharesFileSystem,
} from '../../../core/api/storage/volume-usage.ts';
import { append } from '../../../core/base/pure/lists.ts';
import type { Command } from '../../lint/plan/finding.ts';
import { identityOf, kindAndNameOf } from '../../lint/plan/object-names.ts';
import type { WrittenStep } from '../../lint/report/report.ts';
import { nodeLossEvents } from '../../owners/plan/deleters.ts';
import { inlineVolumesOf, type InlineVolume } from '../plan/databases.ts';
import type { AuditedVolume, AuditFinding, AuditInput } from '../plan/finding.ts';
import { objectsOf, WORKLOAD_RESOURCES } from '../plan/inventory.ts';
import type { AuditResult } from '../plan/judge-cluster.ts';
import { needsBackup } from '../plan/rules/backups.ts';
import { releasedVolumesIn, usersOf } from '../plan/volume.ts';
import type { AuditReport, Finding, VolumeRow } from './report.ts';

export interface ReportOptions {
  readonly write: (step: { how: string; commands: readonly Command[] }) => WrittenStep;
  /** Maps each resource that the user accepts as unreadable to the user's reason. */
  readonly acceptedGaps: ReadonlyMap<string, string>;
}

export function writeReport({ facts, findings }: AuditResult, writing: ReportOptions): AuditReport {
  const { inventory, search, nowMs } = facts;
  const open = findings.filter(({ accepted }) => accepted === undefined);
  const volumes = rowsOf(facts, open);
  // Steps are cached, because formatting one searches the PATH, and the members of a set have the
  // same steps.
  const written = new Map<string, WrittenStep>();
  const write = ({ how, commands = [] }: AuditFinding['steps'][number]) => {
    const key = JSON.stringify([how, commands]);
    const step = written.get(key) ?? writing.write({ how, commands });
    written.set(key, step);
    return step;
  };
  const writeFinding = (finding: AuditFinding): Finding => {
    const { rule, severity, object, message } = finding;
    const steps = finding.steps.map(write);
    const fix = steps.flatMap(({ how, commands }) => [how, ...commands]).join('\n');
    const namespace = namespaceOf(object);
    const place = namespace === '' ? {} : { namespace };
    const others = (finding.others ?? []).map((one) => ({
      object: kindAndNameOf(one),
      namespace: namespaceOf(one),
    }));
    const more = others.length > 0 && { others };
    return {
      rule,
      severity,
      object: kindAndNameOf(object),
      ...place,
      ...more,
      message,
      fix,
      steps,
    };
  };
  return {
    findings: open.map(writeFinding),
    accepted: findings.flatMap((finding) =>
      finding.accepted === undefined ? [] : { ...writeFinding(finding), reason: finding.accepted },
    ),
    volumes,
    backupTools: search,
    notExamined: inventory.gaps.map((gap) => {
      const accepted = writing.acceptedGaps.get(gap.resource);
      return accepted === undefined ? gap : { ...gap, accepted };
    }),
    examined: {
      ...(inventory.namespace !== undefined && { namespace: inventory.namespace }),
      volumes: volumes.length,
      workloads: objectsOf(inventory, ...WORKLOAD_RESOURCES).length,
      time: new Date(nowMs).toISOString(),
    },
  };
}

function rowsOf(facts: AuditInput, open: readonly AuditFinding[]): VolumeRow[] {
  const positions = new Map<string, number[]>();
  for (const [index, { object, others = [] }] of open.entries()) {
    for (const other of [object, ...others]) append(positions, identityOf(other), index);
  }
  const ranked = (row: Omit<VolumeRow, 'findings'>, objects: readonly KubernetesObject[]) => {
    const own = objects
      .flatMap((object) => positions.get(identityOf(object)) ?? [])
      .sort((a, b) => a - b);
    const findings = [...new Set(own.map((index) => open[index]!.rule))];
    const rank = own[0] ?? open.length;
    const severity = open[rank]?.severity;
    return { row: { ...row, findings, ...(severity && { severity }) }, rank };
  };
  const all = [
    ...facts.volumes.map((volume) =>
      ranked(claimRow(volume, facts), [
        volume.claim,
        ...volume.workloads,
        ...(volume.ephemeralStore ? [volume.ephemeralStore] : []),
      ]),
    ),
    ...inlineVolumesOf(facts).map((volume) =>
      ranked(
        inlineRow(volume),
        volume.workloads.map(({ object }) => object),
      ),
    ),
    ...releasedVolumesIn(facts.inventory).map((volume) => ranked(releasedRow(volume), [volume])),
  ];
  return all.sort((left, right) => left.rank - right.rank).map(({ row }) => row);
}

function claimRow(volume: AuditedVolume, { search }: AuditInput): Omit<VolumeRow, 'findings'> {
  const { claim, persistent, backups, deleters } = volume;
  const isShared = sharesFileSystem(claim, volume.usage);
  const { bytes = null, inodes = null } = percentagesOf(isShared ? {} : volume.usage);
  const { last } = backups;
  const isUnusable = !last && backups.repairs.length > 0;
  const isUnknown = search.unreadable.length > 0 || backups.proof !== undefined;
  const missing = isUnknown && !isUnusable ? 'unknown' : 'not-found';
  const withoutBackup = needsBackup(volume) || volume.ephemeralStore ? missing : 'not-needed';
  return {
    object: `pvc/${nameOf(claim)}`,
    namespace: namespaceOf(claim),
    status: isTerminating(claim) ? 'Terminating' : (claim.status?.phase ?? 'Pending'),
    usedBy: usersOf(volume),
    ...(volume.workloads.some(isStoppedObject) && { isStopped: true }),
    capacityBytes: capacityOf(claim),
    usedPercent: bytes,
    inodesPercent: inodes,
    ...(isShared && { sharesFileSystem: true }),
    reclaimPolicy: persistent?.spec?.persistentVolumeReclaimPolicy ?? null,
    backup: last ? 'found' : withoutBackup,
    ...(isUnusable && { hasUnusableBackup: true }),
    ...(volume.content && { content: volume.content }),
    lastBackup: last ? { by: last.by, time: new Date(last.atMs).toISOString() } : null,
    deletedBy: deleters.events,
  };
}

const releasedRow = (volume: PersistentVolume): Omit<VolumeRow, 'findings'> => ({
  object: `pv/${nameOf(volume)}`,
  namespace: volume.spec?.claimRef?.namespace ?? '',
  status: volume.status?.phase ?? 'Released',
  usedBy: [],
  capacityBytes: bytesOf(volume.spec?.capacity),
  usedPercent: null,
  inodesPercent: null,
  reclaimPolicy: volume.spec?.persistentVolumeReclaimPolicy ?? null,
  backup: 'unknown',
  lastBackup: null,
  deletedBy: nodeLossEvents(volume),
});

/** The row of a volume that has no PVC. */
function inlineRow(volume: InlineVolume): Omit<VolumeRow, 'findings'> {
  const { storage, place, workloads, dump } = volume;
  const [{ namespace, pod }] = workloads;
  const node = pod.nodeName ?? pod.nodeSelector?.['kubernetes.io/hostname'];
  const deletedBy = {
    hostPath: [`the loss of ${node === undefined ? 'its node' : `node ${node}`}`],
    emptyDir: ['deleting its pod'],
    nfs: [],
  };
  return {
    object: place,
    namespace,
    status: storage,
    usedBy: workloads.map(({ object }) => kindAndNameOf(object)),
    capacityBytes: 0,
    usedPercent: null,
    inodesPercent: null,
    reclaimPolicy: null,
    backup: storage === 'nfs' || dump ? 'unknown' : 'not-found',
    lastBackup: null,
    deletedBy: deletedBy[storage],
  };
}
