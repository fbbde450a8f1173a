// A source of Argo CD that is a folder of manifests.
import { posix } from 'node:path';
import { inputError } from '../../application/application-source.ts';
import { at, textAt } from '../fields.ts';
import type { FileTree } from '../git/file-tree.ts';
import { matchesGlob } from '../globs.ts';
import { isManifestName, objectsIn } from '../manifest-index.ts';
import { decrypted } from '../unknown-values.ts';
import { placeOf, type ArgoSource, type SourceTool } from './argo-source.ts';

export const argoDirectory: SourceTool = {
  plan: (source, tree) => ({ inputs: filesOf(source, tree) }),
  render(source, tree) {
    const objects = filesOf(source, tree).flatMap((file) => {
      if (file.endsWith('.jsonnet')) throw inputError(`${file} is Jsonnet, which is not rendered`);
      const text = tree.text(file);
      const isSkipped =
        !text.includes('apiVersion') || text.includes('+argocd:skip-file-rendering');
      return isSkipped ? [] : objectsIn(text, file);
    });
    const { workspace } = source.scope;
    return Promise.resolve(objects.map((one) => decrypted(one, workspace)));
  },
};

function filesOf({ fields }: ArgoSource, tree: FileTree): string[] {
  const { path } = placeOf(fields);
  const isRecursive = at(fields, 'directory', 'recurse') === true;
  const files = isRecursive
    ? tree.filesUnder(path)
    : tree.list(path).filter((one) => !tree.isFolder(one));
  const matches = (file: string, field: string) => {
    const pattern = textAt(fields, 'directory', field);
    const inner = posix.relative(`/${path}`, `/${file}`);
    return pattern === undefined
      ? undefined
      : matchesGlob(inner, pattern, { crossesFolders: true });
  };
  return files
    .filter((file) => isManifestName(file) || file.endsWith('.jsonnet'))
    .filter((file) => matches(file, 'exclude') !== true && matches(file, 'include') !== false);
}
