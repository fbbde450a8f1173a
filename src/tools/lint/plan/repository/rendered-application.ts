// One application of a GitOps repository at one revision, as the rules get it.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { RenderedVersions } from '../renders.ts';

/**
 * The tool that deploys an application. `helm` stands for a chart that nothing declares, and
 * `kubectl` for a kustomization or folder that nothing declares.
 */
export type DeployerName = 'argocd' | 'flux' | 'helmfile' | 'helm' | 'kubectl';
/** The deployers that run in the cluster, and have kinds of their own. */
export type ControllerName = Exclude<DeployerName, 'helmfile' | 'helm' | 'kubectl'>;

export interface SourceLocation {
  /** From the root of the repository, with forward slashes. */
  readonly file: string;
  readonly line: number;
}

export interface SourceFile {
  /** From the root of the repository, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

/** A value that is encrypted, or that only the cluster has. */
export interface UnknownValue {
  /** For sentences: `the variable DOMAIN`, `the values in secret/db`. */
  readonly name: string;
  /** The text that stands for it in the objects. Without one, it may affect any field. */
  readonly placeholder?: string | undefined;
}

/** `spec.values` of a HelmRelease, or an entry of its `valuesFrom`. */
export interface ValuesSource {
  /** `configmap/db`. */
  readonly name: string;
  /** A digest of the readable values. Absent if all values are encrypted or external. */
  readonly known?: string | undefined;
  /** The placeholders of its unknown values. */
  readonly placeholders: readonly string[];
  /** The repository does not have it. */
  readonly isExternal?: boolean | undefined;
}

/** A chart of the repository that Flux packages anew only when its version changes. */
export interface VersionedChart {
  /** The path of Chart.yaml. */
  readonly file: string;
  readonly version: string | undefined;
  /** A digest of its files. */
  readonly content: string;
}

/** The Helm details of a release that Helm installs itself. Argo CD only renders charts. */
export interface RenderedChart extends Pick<
  RenderedVersions,
  'crds' | 'upgraded' | 'refusal' | 'helmVersion'
> {
  readonly release: string;
  readonly namespace: string;
  /** The name in Chart.yaml. */
  readonly chartName?: string | undefined;
  readonly versioned?: VersionedChart | undefined;
  readonly valuesSources?: readonly ValuesSource[] | undefined;
}

export interface RenderedApplication {
  /**
   * The application's ID, made of the cluster and the declaration's kind, namespace and name. It is
   * unique within a revision, and stays the same in the next revision exactly if the tool sees the
   * same application.
   */
  readonly id: string;
  /** The display name, such as `shop/db`. */
  readonly name: string;
  readonly deployer: DeployerName;
  /**
   * Identifies the cluster. Applications can share objects only if they have the same value here.
   */
  readonly cluster?: string | undefined;
  /** The URL, name, kubeconfig or context of the cluster that gets its objects, if it names one. */
  readonly destination?: string | undefined;
  /**
   * The Application, Kustomization or HelmRelease as the cluster gets it, after all patches and
   * substitutions. Pruning, finalizers, force and remediation are read from it.
   */
  readonly declaration?: KubernetesObject | undefined;
  /** The ApplicationSet or ResourceSet that generates the declaration. */
  readonly generator?: KubernetesObject | undefined;
  /** The `id` of the application among whose objects the declaration or its generator is. */
  readonly parent?: string | undefined;
  /** The `id` of another application whose declaration is the same object of the cluster. */
  readonly twin?: string | undefined;
  /** For an application without a parent: a manifest that is still in its previous folder. */
  readonly leftBehind?: string | undefined;
  /** Where the declaration or its generator is written, or else the main file. */
  readonly place?: SourceLocation | undefined;
  /**
   * The rendered objects, with their namespaces filled in. They include the declarations of other
   * applications.
   */
  readonly objects: readonly KubernetesObject[];
  /** The manifests that Argo CD ignores, because a later one has the same name. */
  readonly shadowed?: readonly KubernetesObject[] | undefined;
  /** A second render, which shows the values that are generated. */
  readonly repeated?: readonly KubernetesObject[] | undefined;
  /** Set for a HelmRelease, a release of a helmfile, or a chart. */
  readonly chart?: RenderedChart | undefined;
  readonly unknown?: readonly UnknownValue[] | undefined;
  /** The names of the variables that the repository sets for a Kustomization. */
  readonly variables?: readonly string[] | undefined;
  /** The files of the repository that went into the render. They are read only for findings. */
  readonly files?: (() => readonly SourceFile[]) | undefined;
  /** Why the application could not be rendered. It then has no objects. */
  readonly failure?: string | undefined;
  /** The failure is caused by the application's own files, so its tool cannot deploy it either. */
  readonly cannotBeBuilt?: boolean | undefined;
  /**
   * The earlier commit with which the application is compared, because it cannot be built at the
   * base revision.
   */
  readonly comparedWith?: string | undefined;
  /** Why a part could not be rendered. Both revisions lack that part, and the rest is judged. */
  readonly gap?: string | undefined;
  /** Even a partial render fails, although it succeeds in the other revision. */
  readonly isBroken?: boolean | undefined;
  /** The releases, charts and namespaces that it names, which are known without a render. */
  readonly targets?: (() => readonly string[]) | undefined;
  /**
   * The change does not affect this application, so it is not judged. Other applications may still
   * use or take over its objects.
   */
  readonly isContext?: boolean | undefined;
}

/**
 * The applications of two revisions. One that is in only one list counts as removed or new, so
 * every other affected application must be in both.
 */
export interface ApplicationsByRevision {
  /**
   * The applications of the base revision. If absent, no upgrade is judged, and only the risks of
   * `current` itself are found.
   */
  readonly previous?: readonly RenderedApplication[] | undefined;
  readonly current: readonly RenderedApplication[];
}
