// Flux's references to sources: which repository and which revision they mean.
import { posix } from 'node:path';
import { namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { inputError } from '../../render/application-source.ts';
import type { Reference, RenderScope } from '../application.ts';
import { mappingsAt, textAt } from '../fields.ts';
import { isWithin, type FileTree } from '../git/file-tree.ts';
import { repositoryName } from '../git/remote-tree.ts';
import { branchOf, rootedPath, type GitLocation } from '../revision.ts';

export const referenceOf = (field: unknown, from: KubernetesObject): Reference => ({
  kind: textAt(field, 'kind') ?? '',
  name: textAt(field, 'name') ?? '',
  namespace: textAt(field, 'namespace') ?? namespaceOf(from),
});

/** The Secret or the ConfigMap that leads to another cluster. */
export const kubeConfigOf = (spec: unknown) =>
  textAt(spec, 'kubeConfig', 'secretRef', 'name') ??
  textAt(spec, 'kubeConfig', 'configMapRef', 'name');

export const sourceNotFoundError = ({ kind, namespace, name }: Reference) =>
  inputError(`the ${kind} ${namespace}/${name} is not in the repository`);

/**
 * An ArtifactGenerator copies folders of other sources into an ExternalArtifact. This follows a
 * path back to its source.
 */
export function originOf(reference: Reference, path: string, { index, tree }: RenderScope) {
  const generators =
    reference.kind === 'ExternalArtifact' ? index.objectsOfKind('ArtifactGenerator') : [];
  const origins = generators.flatMap(([, generator]) =>
    mappingsAt(generator, 'spec', 'artifacts')
      .filter(({ name }) => name === reference.name)
      .flatMap((artifact) => mappingsAt(artifact, 'copy'))
      .flatMap((copy) => {
        const [, alias, from] =
          /^@([^/]+)\/((?:[^*]*\/)?)(?:\*\*)?$/.exec(textAt(copy, 'from') ?? '') ?? [];
        const to = rootedPath(textAt(copy, 'to')?.replace(/^@artifact/, '') || '.');
        const source = mappingsAt(generator, 'spec', 'sources').find(
          (object) => object['alias'] === alias,
        );
        if (from === undefined || !source || !isWithin(path, to)) return [];
        const namespace = textAt(source, 'namespace') ?? reference.namespace;
        const inner = rootedPath(`${from}${posix.relative(`/${to}`, `/${path}`)}`);
        return { reference: { ...referenceOf(source, generator), namespace }, path: inner };
      }),
  );
  const origin = origins.at(-1) ?? { reference, path };
  if (origin.reference.kind === 'GitRepository' || tree.isFolder(origin.path)) return origin;
  // An artifact is often built from one folder of the repository, so look for the path below each
  // top-level folder.
  const [inner, ...others] = tree
    .list('.')
    .map((top) => `${top}/${origin.path}`)
    .filter((folder) => tree.isFolder(folder));
  return inner === undefined || others.length > 0 ? origin : { ...origin, path: inner };
}

export interface ResolvedSource {
  /** The files are in the revision that is examined. */
  readonly isHere: boolean;
  /** Changes if other files are meant. */
  readonly identity: unknown;
  readonly branches?: readonly string[];
  readonly repositories?: readonly string[];
  /**
   * The source's name for messages, if no file defines it and it is assumed to be this repository.
   */
  readonly missing?: string | undefined;
  tree(): Promise<FileTree>;
}

/**
 * Resolves a reference to a Flux source. A source that no file defines may still be this
 * repository, because installing Flux creates that source.
 */
export function resolveSource(
  reference: Reference,
  path: string,
  scope: RenderScope,
): ResolvedSource {
  const source = scope.known(reference);
  const ref = (...fields: string[]) =>
    fields.map((field) => textAt(source, 'spec', 'ref', field)).find(Boolean);
  const url = textAt(source, 'spec', 'url');
  const failing = (error: Error) => ({
    isHere: false,
    identity: [url, ref('digest', 'semver', 'tag')],
    tree: () => Promise.reject(error),
  });
  const isInstalled = reference.name === 'flux-system';
  const hasPath = path !== '.' && scope.tree.realPath(path) !== undefined;
  if (!source && !isInstalled && !hasPath && reference.kind !== 'GitRepository') {
    return failing(sourceNotFoundError(reference));
  }
  const isGit = reference.kind === 'GitRepository';
  // An artifact is assumed to be built from this repository if its path exists here.
  if (!isGit && !isInstalled && !hasPath) {
    return failing(
      inputError(`the files of the ${reference.kind} ${reference.name} cannot be read`),
    );
  }
  if (isGit && ref('semver') !== undefined && ref('commit', 'name') === undefined && !hasPath) {
    return failing(inputError(`the GitRepository ${reference.name} has a range of versions`));
  }
  const tag = ref('tag');
  const revision =
    ref('commit', 'name') ?? (tag === undefined ? ref('branch') : `refs/tags/${tag}`);
  const place: GitLocation = isGit
    ? { url: isInstalled ? undefined : url, revision, path }
    : { path };
  const isHere = scope.isHere(place);
  const branches = isHere ? [branchOf(place)] : [];
  const repositories = isHere && isGit && url !== undefined ? [repositoryName(url)] : [];
  const identity = isHere ? [branches, repositories] : place;
  const missing = source || isInstalled ? undefined : `the ${reference.kind} ${reference.name}`;
  return { isHere, branches, repositories, missing, identity, tree: () => scope.treeOf(place) };
}
