// OrdinalSets (apps.ordinal.dev): StatefulSets without their limits. All fields of a StatefulSet
// are there with the same meaning; ours are optional, so that one engine works on both kinds.
import { define } from '../define-resource.ts';
import type {
  Embedded,
  LabelSelector,
  PersistentVolumeClaim,
  RollingUpdateStatefulSetStrategy,
  StatefulSet,
  StatefulSetCondition,
  StatefulSetOrdinals,
  StatefulSetSpec,
  StatefulSetStatus,
} from '../generated/types.ts';

/** Ordinals as users write them: `3`, `"3"`, `"3-5"`. */
export type OrdinalRange = number | string;

export interface AnySetOrdinals extends StatefulSetOrdinals {
  /** Ordinals without a member: the set has others instead, so that `replicas` stays true. */
  removed?: readonly OrdinalRange[] | undefined;
  /** Members at rest: they have no pod, and keep their claims whatever the policy says. */
  offline?: readonly OrdinalRange[] | undefined;
}

export interface AnyRollingUpdate extends RollingUpdateStatefulSetStrategy {
  /** What follows when an update makes no progress: `Wait` for a hand, or go back by `Undo`. */
  onFailure?: string | undefined;
  /** `InPlaceIfPossible`: who only needs other CPU and memory gets them without a restart. */
  podUpdatePolicy?: string | undefined;
  /** So many members more while others are updated; a number or a percentage. */
  maxSurge?: number | string | undefined;
  /** Sets of one group are updated one after the other, by `order` and name. */
  group?: { name: string; order?: number | undefined } | undefined;
}

export interface AnySetOverride {
  ordinals: readonly OrdinalRange[];
  /** A strategic merge patch over the template, as `kubectl patch` takes it. */
  template?: object | undefined;
  /** The same over the claim templates of these names. */
  volumeClaimTemplates?: readonly Embedded<PersistentVolumeClaim>[] | undefined;
}

/** A command that must succeed in a member before its pod is deleted. */
export interface SetHook {
  command: readonly string[];
  /** Absent: the first. */
  container?: string | undefined;
}

/** Gets the name of a lost cluster as its last argument, and succeeds when nothing runs there. */
export interface FenceHook extends SetHook {
  /** For how long a cluster has not answered by then; absent: 60. */
  afterSeconds?: number | undefined;
}

export interface SetCluster {
  /** Its name in `ordinal link`. */
  context: string;
  /** `3`, `"3-5"`, `"0-2,6"`; absent: none. */
  ordinals?: OrdinalRange | undefined;
  /** True: somebody has seen to it that no member runs there. False: lifts the fence of a hook. */
  fenced?: boolean | undefined;
}

/** Who decides for a set over several clusters, and where its members may run. */
export interface Division {
  /** The cluster that decides. */
  home: string;
  /** Rises with each new home. */
  epoch: number;
  /** When it began. */
  since: string;
  /** Rises with each change. */
  serial: number;
  clusters: readonly ClusterShare[];
}

export interface ClusterShare {
  context: string;
  /** Those that run there, or nowhere: `0-2,4`. */
  ordinals: string;
  fencedBy?: 'Spec' | 'Hook' | undefined;
}

/** One of the clusters of a set, as another or itself sees it. */
export interface ClusterReport {
  context: string;
  state: 'Answers' | 'Lost' | 'Refuses' | 'Fenced';
  /** The members that are ready there: `0-2,4`. */
  ready?: string | undefined;
  /** Those that are ready and up to date. */
  updated?: string | undefined;
  /** Why it is not seen, or what holds a member there. */
  message?: string | undefined;
}

export interface VolumeGrowth {
  /** How full a volume is when it grows; absent: `80%`. */
  threshold?: string | undefined;
  /** By how much, as a share of its size or as an amount; absent: `25%`. */
  increase?: string | number | undefined;
  /** The largest size of a claim. */
  limit: string | number;
}

export interface AnySetSpec extends Omit<StatefulSetSpec, 'ordinals' | 'updateStrategy'> {
  ordinals?: AnySetOrdinals | undefined;
  updateStrategy?:
    { type?: string | undefined; rollingUpdate?: AnyRollingUpdate | undefined } | undefined;
  overrides?: readonly AnySetOverride[] | undefined;
  /** Which ordinals run in which cluster; absent: all in this one. */
  clusters?: readonly SetCluster[] | undefined;
  /** Nothing is updated; a pod that is lost comes back as it was. */
  paused?: boolean | undefined;
  /** At any time one pod at most writes for an ordinal, also when nodes are cut off. */
  fencing?: { leaseDurationSeconds?: number | undefined } | undefined;
  /** Claims whose template names another storage class get it, with their data. */
  volumeMigration?: { image?: string | undefined } | undefined;
  /** Volumes that are nearly full grow by themselves. */
  volumeGrowth?: VolumeGrowth | undefined;
  /** So many stay ready while others are taken down: `Majority`, a number, a percentage. */
  minAvailable?: number | string | undefined;
  /** The member that leads, by the labels that it gives its pod: it is updated last. */
  leader?: { selector?: LabelSelector | undefined } | undefined;
  hooks?:
    | {
        /** In a new member, when its containers run: it joins the cluster of its application. */
        join?: SetHook | undefined;
        /** In a member that goes for good: it leaves the cluster of its application. */
        leave?: SetHook | undefined;
        /** In the leader before it is updated: another member is to take over. */
        handOver?: SetHook | undefined;
        /** In a ready member, when a cluster is lost: its members may be taken over then. */
        fence?: FenceHook | undefined;
      }
    | undefined;
  /** An update that has come no further for so long has failed. */
  progressDeadlineSeconds?: number | undefined;
}

export interface AnySetCondition extends StatefulSetCondition {
  /** When the update has last come further. */
  lastUpdateTime?: string | undefined;
}

export interface AnySetStatus extends Omit<StatefulSetStatus, 'conditions'> {
  conditions?: AnySetCondition[] | undefined;
  /** Members that are updated and available. */
  updatedAvailableReplicas?: number | undefined;
  /** With a hook `join`: the members that have joined, as `0-2,4`. */
  members?: string | undefined;
  /** The revision that an update was taken back from. */
  failedRevision?: string | undefined;
  /** The selector as text, for autoscalers. */
  selector?: string | undefined;
  /** Of a set over several clusters: the name of the one that has this object. */
  cluster?: string | undefined;
  division?: Division | undefined;
  clusters?: readonly ClusterReport[] | undefined;
}

/** A StatefulSet or an OrdinalSet, as `kind` says. */
export interface AnySet extends Omit<StatefulSet, 'spec' | 'status'> {
  spec?: AnySetSpec | undefined;
  status?: AnySetStatus | undefined;
}

/** True also while the members of a set that no longer asks for it come home. */
export const isDivided = ({ spec, status }: AnySet): boolean =>
  spec?.clusters !== undefined || status?.division !== undefined;

export const ORDINAL_GROUP = 'apps.ordinal.dev';

export const ordinalSets = define<AnySet>(
  `${ORDINAL_GROUP}/v1alpha1`,
  ['ordinalsets', 'OrdinalSet'],
  { shortNames: ['oset'], categories: ['all'], subresources: ['status', 'scale'] },
);
