// What is known of both clusters before a move, and what the user has chosen.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { StopFacts } from '../../stops/plan/stop-facts.ts';
import type { ConfigDifference } from './configs.ts';
import type { SideView } from './view.ts';

/**
 * How the clusters are connected. With `names-only`, a link translates the pods' addresses.
 * `third-party` is another implementation of the Multi-Cluster Services API.
 */
export type LinkState = 'complete' | 'names-only' | 'third-party' | 'none' | 'unknown';

export interface Bond {
  /** A clause, such as `the members of db are arbiters of another set`. */
  readonly cause: string;
  /** The other workload is a set of the same Helm release. */
  readonly isInRelease: boolean;
}

/** Both clusters before a move. */
export interface PreMoveState {
  readonly source: SideView;
  /** The source cluster, for messages. */
  readonly origin: {
    readonly name: string;
    readonly commandOptions?: readonly string[] | undefined;
  };
  /** What the move needs of the set's `Membership`. */
  readonly members: {
    readonly dependence?: string | undefined;
    /** Their settings have a member's host name, which is only a hint. */
    readonly namesMember?: boolean;
    readonly electionRole?: string | undefined;
    /** The program whose failover may lose acknowledged writes. */
    readonly lossyFailover?: string | undefined;
    readonly usesPodIps?: boolean;
    readonly voterRole?: 'Sentinels' | 'arbiters' | undefined;
    /** The members must not leave another workload behind. */
    readonly bond?: Bond | undefined;
    /** The other sets that replicate from this one. */
    readonly replicaSets?: readonly AnySet[];
    /** The objects in which the members record their leader. */
    readonly records?: readonly KubernetesObject[];
    /** They record it in a store instead, which may be another set of the Helm release. */
    readonly stateElsewhere?:
      | { readonly message: string; readonly remedy: string; readonly isInRelease: boolean }
      | undefined;
  };
  /** The sets, Deployments, DaemonSets and CronJobs in the namespace of the source. */
  readonly workloads: readonly KubernetesObject[];
  /** The Secrets and ConfigMaps of the pods that have other content in the target cluster. */
  readonly differences: readonly ConfigDifference[];
  /** The members have run in the target cluster before, so its objects may be outdated. */
  readonly isReturn: boolean;
  /**
   * The objects that move with the set: Services, ConfigMaps, Secrets, ServiceAccounts, roles and
   * PDBs.
   */
  readonly objects: readonly KubernetesObject[];
  /** The PVCs that the pod templates reference by name. */
  readonly named: readonly string[];
  /** Names of the autoscalers of the set. */
  readonly autoscalers: readonly string[];
  readonly target: {
    readonly commandOptions?: readonly string[] | undefined;
    /** The options of `ordinal move` that select this route. */
    readonly moveOptions?: readonly string[] | undefined;
    readonly name: string;
    readonly servesKind: boolean;
    readonly set: AnySet | undefined;
    /**
     * The target cluster has a set of the same name but the other kind, whose pods would have the
     * same names.
     */
    readonly hasNamesake: boolean;
    readonly pods: readonly Pod[];
    readonly claims: readonly PersistentVolumeClaim[];
    /** The StorageClasses, or undefined if the user may not list them. */
    readonly classes: readonly string[] | undefined;
    /** What the members require, as it will be once the move has brought its objects. */
    readonly configs?: StopFacts['configs'];
  };
  /** Both serve the Multi-Cluster Services API. */
  readonly canExport: boolean;
  readonly link: LinkState;
}

export interface MoveSettings {
  /**
   * Moves all members together. By default they move one by one, unless that is known to do harm.
   */
  readonly isAtOnce?: boolean | undefined;
  readonly storageClass?: string | undefined;
  /** Accepts Secrets and ConfigMaps that differ between the clusters. */
  readonly allowsDifferentConfig?: boolean | undefined;
  /** It takes back an unfinished move, which is always possible. */
  readonly isReversal?: boolean;
  /** Another set of the Helm release has begun to move, so this one has to follow. */
  readonly isResumed?: boolean;
  /** The user has named the Helm release, so none of its sets stays behind. */
  readonly isOfRelease?: boolean;
  /** A group moves with the set. It stops these pods first, and takes the PVCs of no member. */
  readonly isOfGroup?: ((pod: Pod) => boolean) | undefined;
}

export interface Obstacle {
  readonly message: string;
  readonly action: string;
}
