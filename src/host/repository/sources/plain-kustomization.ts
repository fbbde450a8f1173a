// A kustomization that no other one includes and that nothing declares.
import { posix } from 'node:path';
import { withNamespaces } from '../../application/render-source.ts';
import type { FileSource } from '../application.ts';
import {
  folderInputs,
  KUSTOMIZATION_NAMES,
  readKustomization,
} from '../render/kustomization-file.ts';
import { buildKustomization } from '../render/run-kustomize.ts';

export const plainKustomization: FileSource = {
  matches: (file, { index }) =>
    KUSTOMIZATION_NAMES.includes(posix.basename(file)) &&
    !index.kindsIn(file).includes('Component') &&
    !/^apiVersion: *["']?kustomize\.toolkit/m.test(index.textOf(file)),
  inputs: (file, revision) => folderInputs(posix.dirname(file), revision),
  variants(file, revision) {
    const folder = posix.dirname(file);
    const build = async (omitsRemote = false) => {
      const { objects } = await buildKustomization(readKustomization(revision.tree, folder), {
        ...revision,
        omitsRemote,
      });
      return withNamespaces(objects, 'default');
    };
    const application = {
      key: `kustomization ${folder}`,
      name: folder,
      deployer: 'kubectl' as const,
      inputs: folderInputs(folder, revision),
      build,
      render: async () => ({ objects: await build() }),
      renderOwnPart: async () => ({ objects: await build(true) }),
    };
    return [{ applications: [application] }];
  },
};
