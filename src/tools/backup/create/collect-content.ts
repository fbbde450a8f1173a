// Copies the data of a backup's PVCs, and gathers what its description says about them.
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import { keyOf, uidOf } from '../../../core/api/meta/object.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { isClaimIncomplete } from '../format/left-out.ts';
import { coveredScopes } from '../objects/named-objects.ts';
import { readNamespaceFacts } from '../objects/namespace-facts.ts';
import { withoutOutdatedMemberRevisions } from '../objects/rollouts.ts';
import { isSetName, type SetName } from '../objects/set-name.ts';
import { backUpClaims, type ClaimsBackup } from './backup-claims.ts';
import type { BackupOptions } from './backup-options.ts';
import { examineDatabases } from './databases/examine-databases.ts';
import type { BackupObjects } from './objects/backup-objects.ts';
import type { Outages } from './stopped/member-down.ts';
import { readUnreadyScopes } from './unready-workloads.ts';
import { describeExclusions } from './writing/excluded-data.ts';
import type { BackupContent } from './writing/write-backup.ts';

/** `outages` outlives an attempt, so that the next one stops no further member. */
export type Attempt = BackupOptions & { readonly outages: Outages };

interface WantedContent extends Pick<ClaimsBackup, 'output' | 'mayOmit'> {
  readonly set: SetName | undefined;
  readonly selected: BackupObjects;
  readonly options: Attempt;
}

/** In the result, `claims` has the UIDs of the PVCs whose data is complete. */
export async function collectContent(
  cluster: OpenCluster,
  { set, selected, output, mayOmit, options }: WantedContent,
  work: OperationContext,
): Promise<BackupContent & { readonly claims: readonly string[] }> {
  const { objects, divided, excluded } = selected;
  const readFacts = () =>
    set && readNamespaceFacts(cluster.client, { namespace: set.namespace, stored: objects });
  const facts = output.idleWork?.add(readFacts) ?? readFacts;
  const continuesAfterFailure = !set || set.kind === 'Namespace';
  const wanted = { objects, output, mayOmit, continuesAfterFailure, options };
  const mayStop = options.withoutSnapshots || options.allowDowntime;
  const unreadyBefore = mayStop ? await readUnreadyScopes(cluster.client, objects) : [];
  const { missing, absent, ...data } = await collectData(cluster, wanted, work);
  const leftOut = [...selected.leftOut, ...missing.values(), ...absent, ...output.leftOut.values()];
  const isStored = (key: string) =>
    output.measures.has(key) && !isClaimIncomplete({ leftOut }, key);
  const claims = objects.filter((object) => isClaim(object) && isStored(keyOf(object))).map(uidOf);
  for (const { what, reason } of leftOut) work.warn(`left out: ${what}: ${reason}`);
  const notes = [...selected.notes, ...data.notes];
  const unready = await readUnreadyScopes(cluster.client, objects, unreadyBefore);
  const details = {
    ...(unready.length > 0 && { unready }),
    ...(notes.length > 0 && { notes }),
    ...(missing.size > 0 && { claimsWithoutData: [...missing.keys()] }),
    ...(excluded.length > 0 && { excluded }),
    ...(divided.length > 0 && { divided }),
    ...(set &&
      !isSetName(set) &&
      !set.custom && { setKind: set.kind, covers: coveredScopes(objects) }),
  };
  const current = await withoutOutdatedMemberRevisions(cluster.client, objects);
  return { objects: current, leftOut, details, namespace: await facts(), claims };
}

interface WantedData extends Pick<
  ClaimsBackup,
  'objects' | 'output' | 'mayOmit' | 'continuesAfterFailure'
> {
  readonly options: Attempt;
}

/** In the result, `missing` has the PVCs without data, and `absent` those without a database. */
async function collectData(
  cluster: OpenCluster,
  { options, ...wanted }: WantedData,
  work: OperationContext,
) {
  const { objects, output } = wanted;
  const subject = { objects, hooks: options, helper: output.volumes.helper };
  const databases = await examineDatabases(cluster, subject, work);
  const claims = {
    ...wanted,
    withoutSnapshots: options.withoutSnapshots === true,
    allowDowntime: options.allowDowntime === true,
    hooks: options,
    outages: options.outages,
    databases,
  };
  const missing = await backUpClaims(cluster, claims, work);
  const exclusions = describeExclusions(objects.filter(isClaim), output);
  for (const { what, reason } of exclusions.notes) work.warn(`${what}: ${reason}`);
  for (const warning of exclusions.warnings) work.warn(warning);
  const absent = databases.conclude(output.measures);
  return { missing, absent, notes: [...exclusions.notes, ...databases.notes] };
}
