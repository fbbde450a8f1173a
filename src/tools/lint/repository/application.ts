// What a source of applications, such as Argo CD or helmfile, says about one application. It is
// cheap to create: nothing is downloaded or rendered before one of its functions is called.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type {
  DeployerName,
  RenderedApplication,
  RenderedChart,
  UnknownValue,
} from '../plan/repository/rendered-application.ts';
import type { ChartSource } from '../render/application-source.ts';
import type { Kustomization } from './render/kustomization-file.ts';
import type { RenderMode, Revision } from './revision.ts';
import type { DeclaringKind } from './unread-declarations.ts';

type Objects = readonly KubernetesObject[];

export interface RenderOutput {
  /** With their namespaces. */
  readonly objects: Objects;
  /**
   * The unknown values that have no placeholder. Those that have one are found by searching the
   * objects for the placeholder.
   */
  readonly unknown?: readonly UnknownValue[] | undefined;
  readonly shadowed?: RenderedApplication['shadowed'];
  /** The names of the variables that are set for it. */
  readonly variables?: readonly string[] | undefined;
}

/**
 * A release that Helm itself installs. Its upgrade is therefore rendered with the previous version
 * installed.
 */
export interface Release extends Pick<RenderedChart, 'versioned' | 'valuesSources'> {
  readonly source: ChartSource;
  readonly chartName: string | undefined;
  /**
   * Set for a chart with both a version and a digest. Unless `isPulled`, it was fetched by version
   * instead.
   */
  readonly pin?: { version: string; digest: string; isPulled: boolean } | undefined;
  readonly unknown?: readonly UnknownValue[] | undefined;
  readonly postRender?: ((objects: Objects) => Promise<Objects>) | undefined;
}

export interface Application {
  /**
   * The application's key. It is the same in two revisions if the deploying tool sees them as the
   * same application.
   */
  readonly key: string;
  readonly name: string;
  readonly deployer: DeployerName;
  readonly declaration?: KubernetesObject | undefined;
  readonly generator?: KubernetesObject | undefined;
  /**
   * The cluster to which the application deploys, if that is not the cluster that holds its
   * declaration.
   */
  readonly destination?: string | undefined;
  /** All files of the revision that it reads, or would read if they existed. */
  readonly inputs: readonly string[];
  /** Files that affect the application only if they change the result of `settings`. */
  readonly reads?: readonly string[] | undefined;
  /**
   * Any further settings that the render depends on, besides the declaration and the input files.
   */
  readonly settings?: (() => Promise<unknown>) | undefined;
  /**
   * The branches of this repository that the application tracks. The working tree is rendered in
   * their place.
   */
  readonly branches?: readonly string[] | undefined;
  /**
   * The repository URLs that are assumed to mean this repository, normalized by `repositoryName`.
   */
  readonly repositories?: readonly string[] | undefined;
  /** The name of the application's Flux source, if the repository does not define that source. */
  readonly missingSource?: string | undefined;
  /**
   * The folders that the application manages. Files in them that are not inputs count as disabled.
   */
  readonly folders?: readonly string[] | undefined;
  /** The rendered objects may declare more applications, although no input file shows that. */
  readonly mayDeclare?: boolean | undefined;
  /** The releases and namespaces that its declaration names. `targetsOf` adds those in files. */
  readonly targets?: (() => readonly string[]) | undefined;
  /**
   * The kustomization that the application's render builds, if it is in this revision and can be
   * read.
   */
  readonly kustomization?: Kustomization | undefined;
  /**
   * Builds the objects without substituting variables. Only applications that have this function
   * are searched for referenced objects.
   */
  readonly build?: (() => Promise<Objects>) | undefined;
  /** `render` gives a `Release`. */
  readonly isRelease?: boolean | undefined;
  readonly render: () => Promise<RenderOutput | Release>;
  /** Renders in another mode. Set if the application's folder may have charts or remote bases. */
  readonly renderAgain?: ((mode: RenderMode) => Promise<RenderOutput>) | undefined;
}

export interface Reference {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** What an application sees of its revision and its cluster. */
export interface RenderScope extends Revision {
  /**
   * Looks up a referenced object without rendering anything. It searches the objects of the parent
   * applications, and the unrendered files.
   */
  known(reference: Reference): KubernetesObject | undefined;
  /**
   * Finds an object by rendering the applications that may have it. With `isBuilt`, their variables
   * are not substituted.
   */
  find(
    reference: Reference,
    options?: { isBuilt?: boolean },
  ): Promise<KubernetesObject | undefined>;
  /** The objects that the parent has. */
  readonly siblings: Objects;
}

/** Applications that an object of the cluster declares. */
export interface DeclaredSource {
  readonly deployer: DeployerName;
  readonly group: string;
  readonly kind: DeclaringKind;
  /** The default namespace for a declaration whose file specifies none. */
  readonly namespace: string;
  /**
   * A complete declaration has at least one of these `spec` fields, whereas a patch may have none.
   */
  readonly fields: readonly string[];
  /**
   * Its applications point to folders of a repository and may declare further applications, so they
   * are rendered in every run.
   */
  readonly isBranch: boolean;
  applications(
    declaration: KubernetesObject,
    scope: RenderScope,
  ): Application[] | Promise<Application[]>;
}

/**
 * A source of applications that are defined by a file, such as a chart or a helmfile, which no
 * other application reads.
 */
export interface FileSource {
  matches(file: string, revision: Revision): boolean;
  /** What its applications read, as far as that is known without running a program. */
  inputs(file: string, revision: Revision): readonly string[];
  /** The source's applications may read any file, so it comes before the other sources. */
  readonly leadsAnywhere?: boolean;
  /**
   * The installations that the file describes, such as one per environment. Each may be for a
   * different cluster.
   */
  variants(
    file: string,
    revision: Revision,
  ): InstallationVariant[] | Promise<InstallationVariant[]>;
}

export interface InstallationVariant {
  readonly name?: string | undefined;
  readonly applications: readonly Application[];
  /**
   * Nothing shows that the variant is deployed, so it is left out if it cannot be rendered in any
   * revision.
   */
  readonly isGuess?: boolean | undefined;
}

export const isRelease = (rendered: RenderOutput | Release): rendered is Release =>
  'source' in rendered;

/**
 * The fields that all declared applications have. Spread them last in an object literal, because V8
 * is much slower if they come first.
 */
export const declaredFields = (declaration: KubernetesObject, deployer: DeployerName) => ({
  key: `${declaration.kind}/${namespaceOf(declaration)}/${nameOf(declaration)}`,
  name: `${namespaceOf(declaration)}/${nameOf(declaration)}`,
  deployer,
  declaration,
});

/** Builds an application that cannot be rendered, and only carries its error. */
export const unreadableApplication = (
  fields: Omit<Application, 'render' | 'inputs'> & Partial<Pick<Application, 'inputs'>>,
  error: unknown,
): Application => ({ inputs: [], ...fields, render: () => Promise.reject(error as Error) });
