// A source of Argo CD that is a folder of manifests.
import { posix } from 'node:path';
import { matchesGlob } from '../../../../core/base/pure/globs.ts';
import { inputError } from '../../render/application-source.ts';
import { jsonValueAt, textAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { isManifestName } from '../manifest-index.ts';
import { withPlaceholdersForEncrypted } from '../unknown-values.ts';
import { manifestsInFile } from './argo-manifests.ts';
import { gitLocationOf, type ArgoSource, type SourceTool } from './argo-source.ts';

export const argoDirectory: SourceTool = {
  plan: (source, tree) => ({ inputs: filesOf(source, tree) }),
  render(source, tree) {
    const files = filesOf(source, tree).filter((file) => !isSubmodule(file, tree));
    const objects = files.flatMap((file) => {
      if (file.endsWith('.jsonnet')) throw inputError(`${file} is Jsonnet, which is not rendered`);
      return manifestsInFile(tree.text(file), file);
    });
    const { workspace } = source.scope;
    return Promise.resolve(
      objects.map((object) => withPlaceholdersForEncrypted(object, workspace)),
    );
  },
};

const isSubmodule = (path: string, tree: FileTree) => tree.entries.get(path)?.type === 'submodule';

/**
 * The manifest files of a directory source. A submodule is listed in place of the manifests that it
 * may contain.
 */
function filesOf({ fields }: ArgoSource, tree: FileTree): string[] {
  const { path } = gitLocationOf(fields);
  const isRecursive = jsonValueAt(fields, 'directory', 'recurse') === true;
  // Argo CD follows links to files, but not those to folders.
  const filesIn = (folder: string): string[] =>
    tree.list(folder).flatMap((one) => {
      if (!tree.isFolder(one)) return [one];
      const isLink = tree.entries.has(
        pathFrom(tree.realPath(folder) ?? folder, posix.basename(one)),
      );
      return isRecursive && !isLink ? filesIn(one) : [];
    });
  const matches = (file: string, field: string) => {
    const pattern = textAt(fields, 'directory', field);
    const inner = posix.relative(`/${path}`, `/${file}`);
    return pattern === undefined
      ? undefined
      : matchesGlob(inner, pattern, { crossesFolders: true });
  };
  const isRead = (file: string) =>
    (isManifestName(file) || file.endsWith('.jsonnet')) &&
    matches(file, 'exclude') !== true &&
    matches(file, 'include') !== false;
  return filesIn(path).filter((file) => (isSubmodule(file, tree) ? isRecursive : isRead(file)));
}
