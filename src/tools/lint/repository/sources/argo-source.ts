// One source of an Argo CD Application, and the interface of the tools that render it.
import type { JsonObject, KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { RenderScope } from '../application.ts';
import { textAt } from '../fields.ts';
import type { FileTree } from '../git/file-tree.ts';
import type { Kustomization } from '../render/kustomization-file.ts';
import { rootedPath, type GitLocation } from '../revision.ts';

export interface ArgoSource {
  readonly fields: JsonObject;
  /** All sources of the Application. */
  readonly all: readonly JsonObject[];
  readonly application: KubernetesObject;
  /** The destination namespace. */
  readonly namespace: string;
  readonly scope: RenderScope;
}

interface SourcePlan {
  readonly inputs: readonly string[];
  readonly folder?: string | undefined;
  readonly kustomization?: Kustomization;
  readonly mayDeclare?: boolean;
}

export interface SourceTool<Tree = FileTree> {
  /** As in `Application`. */
  plan(source: ArgoSource, tree: Tree): SourcePlan;
  render(source: ArgoSource, tree: Tree): Promise<readonly KubernetesObject[]>;
}

export const gitLocationOf = (fields: JsonObject): GitLocation => ({
  url: textAt(fields, 'repoURL'),
  revision: textAt(fields, 'targetRevision'),
  path: rootedPath(textAt(fields, 'path')),
});
