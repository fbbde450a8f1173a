// The temporary PVCs through which snapshots are read. Kubernetes may bind such a PVC to an
// existing Available volume of its class despite its `dataSource`, and deleting the PVC would then
// reclaim that volume.
import type {
  PersistentVolumeClaim,
  PodTemplateSpec,
  PersistentVolume,
} from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, uidOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { jobs } from '../../../../core/api/other-resources.ts';
import { persistentVolumeClaims } from '../../../../core/api/resources.ts';
import { findMatchingVolume } from '../../../../core/api/storage/match-volume.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import type { Helper } from '../../../../core/volume-copy/helper-job.ts';
import { MANAGED_BY, BACKUP_MANAGER } from '../../../../core/volume-copy/leased-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { keepVolume } from '../../../../core/volume-guard/guard.ts';
import {
  emptinessIfUnbound,
  isProvisioned,
  deletedWith,
} from '../../../../core/volume-guard/plan/reason.ts';
import { claimLeftBoundText } from '../../../../core/volume-guard/return-volume.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';
import { type ClaimSnapshot, claimFromSnapshot } from './snapshots.ts';

/**
 * The name suffix of a keeper Job, which has no pod and no deadline. As a second owner, it keeps a
 * PVC from being garbage-collected until the PVC's volume is known to be newly provisioned. A Job
 * is used because a schedule may delete Jobs, but may not change PVCs.
 */
const KEEPER = '-keeper';
const OWN_COPY = { is: 'own-copy', of: 'the backup' } as const;

export interface SnapshotClaims {
  readonly snapshots: readonly ClaimSnapshot[];
  /** One for each snapshot. */
  readonly names: readonly string[];
  readonly helper: Helper;
  /** A pod that the namespace admits. */
  readonly template: PodTemplateSpec;
  /** All PersistentVolumes. Undefined if the user may not list them. */
  readonly volumes: readonly PersistentVolume[] | undefined;
}

/** Creates the PVCs and starts their helper pod. Throws OrdinalError `ORD_SNAPSHOT`. */
export async function mountSnapshots(
  client: Client,
  wanted: SnapshotClaims,
  work: OperationContext,
): Promise<void> {
  const { snapshots, names, helper, template, volumes } = wanted;
  const namespace = namespaceOf(snapshots[0]!.claim);
  const api = client.resource(persistentVolumeClaims);
  try {
    for (const [at, snapshot] of snapshots.entries()) {
      const place = { namespace, name: names[at]! };
      const keepers = volumes ? [] : [await createKeeper(client, place, template)];
      const claim = claimFromSnapshot(snapshot, {
        ...place,
        ownerReferences: [deletedWith(helper.owner, OWN_COPY), ...keepers],
      });
      const existing = findMatchingVolume({ claim, volumes: volumes ?? [] });
      if (existing) throw notFromSnapshot(snapshot, nameOf(existing));
      await api.create(claim);
    }
    await helper.start();
  } finally {
    if (!volumes) await removeKeepers(client, { namespace, names }, work);
  }
  const bound = await Promise.all(names.map((name) => api.get({ namespace, name })));
  const foreign = bound.filter((claim) => !isProvisioned(claim));
  // These PVCs were bound to existing volumes that became Available after the volumes were listed.
  // Those volumes must outlive the PVCs.
  for (const claim of volumes ? foreign : []) await keepVolume(client, claim);
  if (foreign[0])
    throw notFromSnapshot(snapshots[bound.indexOf(foreign[0])]!, foreign[0].spec?.volumeName);
}

async function createKeeper(
  client: Client,
  claim: { namespace: string; name: string },
  { spec }: PodTemplateSpec,
) {
  const type = { apiVersion: 'batch/v1', kind: 'Job' };
  const job = await client.resource(jobs).create({
    ...type,
    metadata: { ...claim, name: claim.name + KEEPER, labels: { [MANAGED_BY]: BACKUP_MANAGER } },
    spec: {
      parallelism: 0,
      completions: 1,
      template: { spec: { containers: [], ...spec, restartPolicy: 'Never' } },
    },
  });
  return { ...type, name: nameOf(job), uid: uidOf(job) };
}

/**
 * Deletes the keeper Jobs of the named PVCs. Also deletes any keeper Job that is the only owner of
 * a PVC, which is what a killed backup leaves behind.
 */
async function removeKeepers(
  client: Client,
  { namespace, names }: { namespace: string; names: readonly string[] },
  { warn }: OperationContext,
) {
  const { items } = await listAll(client.resource(persistentVolumeClaims), { namespace });
  const isLeft = ({ metadata: { name, ownerReferences = [] } }: PersistentVolumeClaim) =>
    ownerReferences.map((owner) => owner.name).join() === name + KEEPER;
  for (const name of new Set([
    ...names,
    ...items.filter(isTemporaryObject).filter(isLeft).map(nameOf),
  ])) {
    const claim = items.find((item) => nameOf(item) === name);
    if (claim && !emptinessIfUnbound(claim) && !isProvisioned(claim)) {
      warn(claimLeftBoundText(claim, `Job ${name}${KEEPER} keeps it`));
      continue;
    }
    await client
      .resource(jobs)
      .delete({ namespace, name: name + KEEPER }, { propagationPolicy: 'Background' })
      .catch(ignoring(isNotFound));
  }
}

function notFromSnapshot({ claim }: ClaimSnapshot, volume: string | undefined): OrdinalError {
  const message = `the snapshot of PVC ${keyOf(claim)} cannot be read, because a PVC for it gets the existing PersistentVolume ${volume} instead`;
  const action =
    'reserve that volume for its own PVC with spec.claimRef, or use --without-snapshots';
  return new OrdinalError('ORD_SNAPSHOT', message, { action });
}
