// What the rules are given: the objects of two versions of an application.
import type { PersistentVolumeClaim, StorageClass } from '../../../core/api/generated/types.ts';
import type { KindRules } from '../../../core/api/kind-rules.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { HelmVersion } from './effect/helm-versions.ts';

type Objects = readonly KubernetesObject[];

/** All objects have their namespaces. */
export interface RenderedVersions {
  /** The objects of the new version, rendered as an installation. */
  readonly current: Objects;
  /**
   * The objects of the previous version. If absent, no upgrade is judged, and only the risks of
   * `current` itself are found.
   */
  readonly previous?: Objects | undefined;
  /** The name of the Helm release. Absent for plain manifests. */
  readonly release?: string | undefined;
  /** The namespace of the release. */
  readonly namespace?: string | undefined;
  readonly helmVersion?: HelmVersion | undefined;
  /** The CRDs in the `crds/` folders of the two charts. The other lists do not have them. */
  readonly crds?: Objects | undefined;
  readonly previousCrds?: Objects | undefined;
  /** The values that the user gives, and that only one of the two charts reads. */
  readonly unreadValues?: Readonly<Record<'byPrevious' | 'byCurrent', readonly string[]>>;
  /** A second render of `current`, which shows the values that are generated. */
  readonly repeated?: Objects | undefined;
  /**
   * The new chart, rendered as an upgrade. Helm's `lookup` sees the objects of `previous`, or of
   * `current` if there is no previous version.
   */
  readonly upgraded?: Objects | undefined;
  /** Why `upgraded` could not be rendered. */
  readonly refusal?: string | undefined;
  /** The live state of the objects of both versions that exist in the cluster. */
  readonly live?: Objects | undefined;
  /** The PVCs of this cluster by `NAMESPACE/NAME`, if they could be listed. */
  readonly liveClaims?: ReadonlyMap<string, PersistentVolumeClaim> | undefined;
  /** The StorageClasses of this cluster, if a rule needs them and they could be listed. */
  readonly liveClasses?: readonly StorageClass[] | undefined;
  /** The path of the chart's value that sets a key of a Secret, by `NAMESPACE/SECRET/KEY`. */
  readonly valuePaths?: ReadonlyMap<string, readonly string[]> | undefined;
}

/** The API server's rules for the kind of an object, if they are known. */
export type KindRulesLookup = (object: KubernetesObject) => KindRules | undefined;
