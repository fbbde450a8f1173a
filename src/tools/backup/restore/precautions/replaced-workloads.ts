// Finds the live workloads whose PVCs a restore replaces, with the data that those PVCs get.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { memberClaimParts } from '../../../../core/api/ordinal/members.ts';
import type { Client } from '../../../../core/client/client.ts';
import { claimWorkloads, listWorkloads } from '../../objects/claim-workloads.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import type { CheckedRestore } from './precaution.ts';

export function restoredClaims(
  wanted: readonly ObjectToRestore[],
  { extent }: CheckedRestore['decision'],
): PersistentVolumeClaim[] {
  const ordinal = extent.of === 'member' ? extent.ordinal : undefined;
  const isOfMember = (claim: PersistentVolumeClaim) =>
    wanted.some(({ object }) => memberClaimParts(nameOf(claim), object)?.ordinal === `${ordinal}`);
  return wanted
    .flatMap(({ object, volume }) => (volume && isClaim(object) ? object : []))
    .filter((claim) => ordinal === undefined || isOfMember(claim));
}

/** Returns all workloads of the target's namespace, and those of them that get other data. */
export async function readWorkloads(
  client: Client,
  { decision, selected }: Pick<CheckedRestore, 'decision' | 'selected'>,
): Promise<Pick<CheckedRestore, 'live' | 'replaced'>> {
  const { subject } = decision.to;
  if (decision.extent.of === 'missing' || !subject) return { live: [], replaced: [] };
  // A Job has run with its template, and cannot get another one.
  const live = (await listWorkloads(client, subject.namespace)).filter(
    ({ kind }) => kind !== 'Job',
  );
  const wanted = selected.flatMap((part) => part.wanted);
  const names = restoredClaims(wanted, decision).map(nameOf);
  const data = new Map(
    wanted.flatMap(({ object, volume }) => (volume ? [[nameOf(object), volume] as const] : [])),
  );
  const replaced = claimWorkloads(names, { live, stored: [], pods: [] }).map(
    ({ object, claims }) => ({
      object,
      volumes: new Map(claims.map((claim) => [claim, data.get(claim)!])),
    }),
  );
  return { live, replaced };
}
