// The applications of one revision as a forest: a root is applied by hand, and the objects of an
// application declare its children.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { isRelease, type Application, type RenderOutput, type Release } from './application.ts';
import type { Revision } from './revision.ts';

export interface ApplicationRoot {
  readonly file: string;
  /** Names the installation, if the file describes several. */
  readonly variant?: string | undefined;
  readonly isGuess?: boolean | undefined;
  /**
   * True if the root's file declares applications. False for a plain chart, kustomization or
   * folder.
   */
  readonly isDeclared: boolean;
  /** All applications below this root, by `key`. */
  readonly nodes: Map<string, ApplicationNode>;
}

export interface ApplicationNode {
  readonly application: Application;
  /** Unique in its root. */
  readonly key: string;
  readonly root: ApplicationRoot;
  readonly parent: ApplicationNode | undefined;
  /** An earlier node in its root whose declaration is the same object, with other content. */
  readonly twin: ApplicationNode | undefined;
  /** The cluster that gets its objects, as seen from the root. */
  readonly destination: string;
  /** The application may declare applications that name folders, so it is rendered in each run. */
  readonly isBranch: boolean;
  readonly render: () => Promise<RenderOutput | Release | OrdinalError>;
  /** Set once `render` has ended. */
  result?: RenderOutput | Release | OrdinalError;
  /** For an application that has failed and is expanded: the objects of its partial render. */
  ownObjects?: readonly KubernetesObject[] | undefined;
  isExpanded?: boolean;
}

export interface ApplicationTree {
  readonly revision: Revision;
  readonly roots: ApplicationRoot[];
  /** The applications that read a file. */
  readonly readers: Map<string, ApplicationNode[]>;
}

export const nodesOf = ({ roots }: ApplicationTree) =>
  roots.flatMap(({ nodes }) => [...nodes.values()]);

export const ancestorsOf = ({ parent }: Pick<ApplicationNode, 'parent'>): ApplicationNode[] =>
  parent ? [parent, ...ancestorsOf(parent)] : [];

export const hasFailed = ({ result }: ApplicationNode) => result instanceof OrdinalError;

export const objectsOf = ({
  result,
  ownObjects = [],
}: ApplicationNode): readonly KubernetesObject[] =>
  !result || result instanceof OrdinalError || isRelease(result) ? ownObjects : result.objects;
