// Starts building the likely parent application while the roots are still being searched, because
// for hundreds of applications both take about equally long. A wrong guess only costs time, because
// a build is reused only for the same files.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Application, RenderScope } from './application.ts';
import { declarationsIn, mayDeclareApplications } from './deployment.ts';
import { depthOf, type FileTree } from './git/file-tree.ts';
import { startBuild } from './render/run-kustomize.ts';
import { revisionsOf, type Clone, type Revision } from './revision.ts';
import { sourceOf } from './sources/declarations.ts';
import type { Workspace } from './workspace.ts';

/**
 * The minimum number of files for an early build. kustomize builds fewer files in about the time
 * that it takes to start.
 */
const FILES_MIN = 50;
/**
 * How many declarations are tried, from the top of the repository down. A parent is usually
 * declared nearer to the top than its children.
 */
const DECLARATIONS_MAX = 20;

export async function startEarlyBuild(tree: FileTree, clone: Clone, workspace: Workspace) {
  const [revision] = revisionsOf([tree], clone, workspace);
  if (!revision) return undefined;
  // This scope resolves no references, because looking up a source would first read the whole
  // repository.
  const scope: RenderScope = {
    ...revision,
    siblings: [],
    known: () => undefined,
    find: () => Promise.resolve(undefined),
  };
  for (const declaration of topDeclarations(revision)) {
    const parent = (await guessApplications(declaration, scope)).find(
      (application) =>
        application.inputs.length >= FILES_MIN && mayDeclareApplications(application, revision),
    );
    if (parent?.kustomization) return await startBuild(parent.kustomization, revision);
  }
  return undefined;
}

function* topDeclarations(revision: Revision): Generator<KubernetesObject> {
  const files = [...revision.tree.entries.keys()].map((file) => ({ file, depth: depthOf(file) }));
  let count = 0;
  for (const { file } of files.sort((left, right) => left.depth - right.depth)) {
    for (const declaration of declarationsIn(file, revision)) {
      // Other kinds are skipped, because a generator may have to fetch another repository.
      if (!['Kustomization', 'Application'].includes(declaration.kind)) continue;
      if (++count > DECLARATIONS_MAX) return;
      yield declaration;
    }
  }
}

async function guessApplications(
  declaration: KubernetesObject,
  scope: RenderScope,
): Promise<Application[]> {
  try {
    return (await sourceOf(declaration)?.applications(declaration, scope)) ?? [];
  } catch {
    // The error is reported later if the application turns out to be deployed.
    return [];
  }
}
