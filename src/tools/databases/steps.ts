// What a command may have to do for one database, beyond what the catalog's facts imply. Each step
// is optional. It is called for every pod or set, and does nothing for those of other programs.
import type { Pod, PodSpec } from '../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { Command } from '../../core/base/pure/command.ts';
import { type Concern } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import type { Server } from '../catalog/plan/data/servers.ts';
import { type MembershipFacts } from '../members/plan/membership.ts';
import { type Watcher } from '../members/plan/sentinels.ts';
import { type Copying } from './copying.ts';
import type { RecoveryWait } from './recovery-wait.ts';
import type { SaveRequest, SaveResult } from './save.ts';

export interface DatabaseSteps {
  /** Before a copy or a stop: has a server write what it has only in memory. */
  readonly saving?: {
    readonly serversOf: (spec: Partial<PodSpec>) => Server[];
    /** Returns a result for each server in the container. Throws only if it is aborted. */
    readonly save: (request: SaveRequest) => Promise<SaveResult[]>;
  };
  /** Before all members stop at once: lets the replicas get the last write of this pod. */
  readonly pauseWrites?: (cluster: OpenCluster, pod: Pod, work: OperationContext) => Promise<void>;
  /** Looks for a workload with pods of its own that may promote a member of the set. */
  readonly findWatcher?: (
    client: Client,
    set: AnySet,
    near: Surroundings,
  ) => Promise<Watcher | undefined>;
  /** Before a restore in place changes anything. */
  readonly beforeRestore?: (client: Client, restored: RestoredWorkload) => Promise<Concern[]>;
  /** A sentence about the original if a new copy of it would join it, for a reason of its own. */
  readonly tieToOriginal?: (
    set: AnySet,
    copying: Copying,
    facts: MembershipFacts,
  ) => string | undefined;
  /** The hosts from which the members of a copy would replicate. Undefined for other programs. */
  readonly primaryHostsOf?: (copy: CopiedReplica) => Promise<string[] | undefined>;
  /** Before a copy gets the original's data again. It throws OrdinalError to refuse that. */
  readonly beforeRefresh?: (
    client: Client,
    copy: RefreshedSet,
    work: OperationContext,
  ) => Promise<void> | void;
  /** A warning for the copy of `set`, whose data names the original's members as its peers. */
  readonly withForeignPeers?: (facts: {
    set: AnySet;
    database: string;
    isCertain: boolean;
  }) => string | undefined;
  /** In a verification: what to wait for after the pod has become ready. */
  readonly recoveryWaits?: (pod: Pod) => RecoveryWait[];
  readonly records?: RecordRules;
  readonly operated?: OperatedKind;
}

export interface Surroundings {
  /** The pods, the sets and the other objects in the namespace of the set. */
  readonly pods: readonly Pod[];
  readonly sets: readonly AnySet[];
  readonly objects: readonly KubernetesObject[];
}

/** A live workload, and the files that the backup has for its PVCs. */
export interface RestoredWorkload {
  readonly object: KubernetesObject;
  readonly claims: readonly string[];
  /** Returns the first path that is wanted. Paths are relative to the volume. */
  readonly findFile: (
    claim: string,
    isWanted: (path: string) => boolean,
  ) => Promise<string | undefined>;
  /** Returns the start of a small file. */
  readonly readText: (claim: string, path: string) => Promise<string>;
  /** The restore undoes or continues another one. `pods` are those of the namespace. */
  readonly isUndoOrResumed: (pods: readonly Pod[]) => boolean;
}

/** A set of a copy, and the files that the backup has for its PVCs. */
export interface CopiedReplica extends Pick<RestoredWorkload, 'claims' | 'readText'> {
  readonly set: AnySet;
  /** The settings with which it will run. */
  readonly settings: string;
  readonly listFiles: (claim: string, isWanted: (path: string) => boolean) => Promise<string[]>;
}

export interface RefreshedSet {
  /** The set of the copy. */
  readonly live: AnySet;
  /** The objects of the original's namespace, as the backup has them. */
  readonly originals: readonly KubernetesObject[];
  /** The members of the copy have the names that the data holds. */
  readonly keepsNames: boolean;
  readonly isOfOneClaim: boolean;
  /** The command of this refresh. */
  readonly again: Command;
  /** NetworkPolicies keep the copy from the original. */
  readonly isIsolated: boolean;
  readonly mayReach: boolean;
}

/** What decides who leads is in a store that a move does not bring along. */
export interface StateElsewhere {
  /** The host name of that store, if the settings have it. */
  readonly host: string | undefined;
  readonly message: string;
  readonly remedy: string;
}

/** How to find, read and change the coordination records of a database. */
export interface RecordRules {
  /** Its records among the ConfigMaps and Endpoints of a namespace. */
  readonly among: (set: AnySet, candidates: readonly KubernetesObject[]) => KubernetesObject[];
  /** For a set that has no records. `objects` have its settings. */
  readonly elsewhere: (
    set: AnySet,
    objects: readonly KubernetesObject[],
  ) => StateElsewhere | undefined;
  /** The merge patch for a record that the copy keeps. It loses its other records. */
  readonly patchInCopy: (record: KubernetesObject) => object | undefined;
  /** The pods that had every acknowledged write, with the leader first. Most records name none. */
  readonly membersWithAllWrites: (record: KubernetesObject) => string[];
  /** The annotations with which such a record names only this pod. */
  readonly annotationsForOnly: (pod: string) => Record<string, string>;
}

/** A custom resource of one of Ordinal's own operators. */
export interface OperatedKind {
  readonly kind: string;
  /** What a copy shares with the original. Default: `password`. */
  readonly credentials?: string;
  /** What the user has to know when a restore creates it. */
  readonly afterRestore?: string;
  /** A refreshed copy does not grow to the members of the backup. */
  readonly copyKeepsItsSize?: true;
  /** A merge patch that keeps a new copy from the original. `near` is the original's namespace. */
  readonly patchOfCopy?: (
    copy: KubernetesObject,
    original: KubernetesObject,
    near: readonly KubernetesObject[],
  ) => object;
  /** What identifies the database, in its PVCs and in the ConfigMap of `identityConfigMapOf`. */
  readonly identitiesIn: (objects: readonly KubernetesObject[]) => string[];
  readonly identityConfigMapOf?: (name: string) => string;
  /** Why a live set could not start on the data of these PVCs of a backup. */
  readonly obstacleToStart?: (
    set: KubernetesObject,
    claims: readonly KubernetesObject[],
  ) => { readonly reason: string; readonly action: string } | undefined;
  /** Before a restore in place of all its members. */
  readonly beforeRestore?: (client: Client, set: AnySet, work: OperationContext) => Promise<void>;
}
