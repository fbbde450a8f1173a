// A folder of manifests that nothing declares, as `kubectl apply -f` takes it.
import { posix } from 'node:path';
import { withNamespaces } from '../../render/render-source.ts';
import type { FileSource } from '../application.ts';
import { objectsIn } from '../manifest-index.ts';
import { kustomizationFileIn } from '../render/kustomization-file.ts';
import type { Revision } from '../revision.ts';
import { withPlaceholdersForEncrypted } from '../unknown-values.ts';
import { isDeclaration } from './declarations.ts';

/** The kinds that show that a folder has an application which may keep data. */
const KINDS = ['PersistentVolumeClaim', 'StatefulSet', 'OrdinalSet', 'Deployment', 'Cluster'];

const hasApplication = (file: string, { index }: Revision) =>
  index.kindsIn(file).some((kind) => KINDS.includes(kind)) &&
  index.objectsIn(file).some(({ kind }) => KINDS.includes(kind));

const inputs = (file: string, { tree, index }: Revision) =>
  tree.list(posix.dirname(file)).filter((path) => index.kindsIn(path).length > 0);

export const plainFolder: FileSource = {
  matches: (file, revision) =>
    !/(^|\/)templates\//.test(file) &&
    revision.index.kindsIn(file).some((kind) => KINDS.includes(kind)) &&
    (hasApplication(file, revision) || revision.index.objectsIn(file).length === 0) &&
    kustomizationFileIn(revision.tree, posix.dirname(file)) === undefined,
  inputs,
  variants(file, revision) {
    const { tree, workspace } = revision;
    const folder = posix.dirname(file);
    const files = inputs(file, revision);
    const render = () => {
      // Each declaration is a root by itself.
      const objects = files
        .flatMap((one) => objectsIn(tree.text(one), one))
        .filter((object) => !isDeclaration(object));
      return {
        objects: withNamespaces(
          objects.map((object) => withPlaceholdersForEncrypted(object, workspace)),
          'default',
        ),
      };
    };
    const application = {
      key: `folder ${folder}`,
      name: folder,
      deployer: 'kubectl' as const,
      inputs: files,
      render: () => Promise.resolve().then(render),
    };
    // A folder without a recognizable application is only a guess, because the templates of other
    // tools look like manifests.
    return [
      {
        applications: [application],
        isGuess: !files.some((candidate) => hasApplication(candidate, revision)),
      },
    ];
  },
};
