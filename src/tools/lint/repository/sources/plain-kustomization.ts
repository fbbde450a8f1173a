// A kustomization that no other one includes and that nothing declares.
import { posix } from 'node:path';
import { withNamespaces } from '../../render/render-source.ts';
import type { FileSource } from '../application.ts';
import {
  folderInputs,
  isKustomizationFile,
  readKustomization,
} from '../render/kustomization-file.ts';
import { buildKustomization } from '../render/run-kustomize.ts';
import type { RenderMode } from '../revision.ts';

export const plainKustomization: FileSource = {
  matches: (file, { index }) =>
    isKustomizationFile(file) &&
    !index.kindsIn(file).includes('Component') &&
    !/^apiVersion: *["']?kustomize\.toolkit/m.test(index.readText(file)),
  inputs: (file, revision) => folderInputs(posix.dirname(file), revision),
  variants(file, revision) {
    const folder = posix.dirname(file);
    const build = async (mode: RenderMode = {}) => {
      const kustomization = readKustomization(revision.tree, folder);
      return withNamespaces(
        await buildKustomization(kustomization, { ...revision, ...mode }),
        'default',
      );
    };
    const application = {
      key: `kustomization ${folder}`,
      name: folder,
      deployer: 'kubectl' as const,
      inputs: folderInputs(folder, revision),
      build,
      render: async () => ({ objects: await build() }),
      renderAgain: async (mode: RenderMode) => ({ objects: await build(mode) }),
    };
    return [{ applications: [application] }];
  },
};
