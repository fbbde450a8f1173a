// Finds the primaries from which the replicas of a copy would replicate, by their stored files.
import { parseIp } from '../../../../core/api/meta/ip-address.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  titleOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { stepsFor } from '../../../databases/databases.ts';
import { hasReplicaSettings, replicationAmong } from '../../../members/plan/companions.ts';
import { databasesOfSet } from '../../../members/plan/databases-of-set.ts';
import { memberSettingsOf } from '../../../members/plan/member-settings.ts';
import { membershipOf } from '../../../members/plan/membership.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { listStoredFiles, readStoredText } from '../../read/stored-files.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { serversUsing } from './backup-for-copy.ts';
import { originalNamesOf } from './reach.ts';

export interface CopyWithData {
  /** The set as it will run. */
  readonly set: AnySet;
  /** The objects from which it gets its settings. */
  readonly around: readonly KubernetesObject[];
  readonly backup: ReadBackup;
  readonly wanted: readonly ObjectToRestore[];
  readonly original: {
    readonly set: AnySet;
    readonly objects: readonly KubernetesObject[];
    /** It has the copy's names in another cluster, so those names lead to the copy. */
    readonly keepsNames: boolean;
  };
}

export interface StoredPrimaries {
  /** Undefined if the program does not tell. */
  readonly hosts: readonly string[] | undefined;
  /** A clause that says why they would connect to the original. */
  readonly tie?: string | undefined;
}

/** Undefined unless members of the set may keep the address of a primary in their data. */
export function primarySettingOf({ set, around, original }: CopyWithData) {
  const database = databasesOfSet(original.set).find(({ peers }) => peers.primarySetting);
  // A manager writes the address anew at each start. The copy may run one, and the original not.
  const facts = membershipOf(original.set, original.objects);
  if (!database || facts.coordination || membershipOf(set, around).coordination) return undefined;
  // After a failover, the set of the former primary has the replica.
  const mayFollow =
    facts.hasSeveral ||
    hasReplicaSettings(original.set, original.objects) ||
    replicationAmong(original.objects.filter(isSet), original.objects).has(original.set);
  return mayFollow
    ? { database: database.name, setting: database.peers.primarySetting! }
    : undefined;
}

/** It reads through the volumes of each set that may have a replica. */
export async function readStoredPrimaries(
  copy: CopyWithData,
  work: OperationContext,
): Promise<StoredPrimaries> {
  const { set, around, backup, wanted } = copy;
  const primary = primarySettingOf(copy);
  if (!primary || controllerOf(set)) return { hosts: undefined };
  const volumes = new Map(
    wanted.flatMap(({ object, volume }) =>
      volume && namespaceOf(object) === namespaceOf(set) ? [[nameOf(object), volume] as const] : [],
    ),
  );
  const stored = (claim: string) => ({ backup, volume: volumes.get(claim)! });
  for (const primaryHostsOf of stepsFor('primaryHostsOf')) {
    const hosts = await primaryHostsOf({
      set,
      settings: memberSettingsOf(set, around).used,
      claims: serversUsing([...volumes.keys()], [set]).flatMap(({ claims }) => claims),
      listFiles: (claim, isWanted) => listStoredFiles(stored(claim), isWanted, work),
      readText: (claim, path) => readStoredText(stored(claim), path, work),
    });
    if (!hosts) continue;
    const host = hosts.find((one) => leadsToOriginal(one, copy));
    const tie = `a replica of ${primary.database} in ${titleOf(set)} has the original's address ${host} in its ${primary.setting}`;
    return { hosts, tie: host && tie };
  }
  return { hosts: undefined };
}

function leadsToOriginal(host: string, { set, original }: CopyWithData): boolean {
  if (parseIp(host)) {
    // No pod has an address that a manifest could spell out, so that is a server elsewhere.
    const spelled = memberSettingsOf(original.set, original.objects).all.split(/[^\d.]/);
    return !/^(127\.|::1$)/.test(host) && !spelled.includes(host);
  }
  if (original.keepsNames) return false;
  const own = namespaceOf(original.set);
  const { namespaces, services } = originalNamesOf(original.objects)(own);
  const labels = host.replace(/\.$/, '').split('.');
  const end = labels.findIndex((label, index) => index > 1 && ['svc', 'pod'].includes(label));
  const named = end < 0 ? labels : labels.slice(0, end);
  const last = named.at(-1)!;
  // In `db-0.db`, the last label is a Service, even if a namespace has that name too.
  const isMember = named.length === 2 && end < 0 && /-\d+$/.test(named[0]!);
  if (named.length < 2 || (isMember && services.includes(last))) return false;
  return namespaces.includes(last) && (last === own || last !== namespaceOf(set));
}
