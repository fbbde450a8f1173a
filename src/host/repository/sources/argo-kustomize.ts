// A source of Argo CD that is a kustomization, with the edits that the Application makes to it.
import type { JsonObject } from '../../../api/meta/object.ts';
import { at, listAt, mappingAt, mappingsAt, merged, textAt, textsAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import {
  edited,
  kustomizationFileIn,
  kustomizationInputs,
  readKustomization,
} from '../render/kustomization-file.ts';
import { buildKustomization } from '../render/run-kustomize.ts';
import { placeOf, type ArgoSource, type SourceTool } from './argo-source.ts';

export const argoKustomize: SourceTool = {
  plan(source, tree) {
    const { path } = placeOf(source.fields);
    const inputs = kustomizationInputs(kustomizationOf(source, tree), source.scope);
    return {
      inputs: [kustomizationFileIn(tree, path) ?? path, ...inputs],
      folder: path === '.' ? undefined : path,
    };
  },
  render: (source, tree) => buildKustomization(kustomizationOf(source, tree), source.scope),
};

function kustomizationOf({ fields }: ArgoSource, tree: FileTree) {
  const kustomization = readKustomization(tree, placeOf(fields).path);
  const options = mappingAt(fields, 'kustomize');
  const isNeeded = (component: string) =>
    options['ignoreMissingComponents'] !== true ||
    tree.isFolder(pathFrom(kustomization.folder, component));
  const labels = options['commonLabels'] && {
    pairs: options['commonLabels'],
    includeSelectors: options['labelWithoutSelector'] !== true,
    includeTemplates: options['labelIncludeTemplates'] === true,
  };
  const annotations = [kustomization.content, options].map((one) =>
    mappingAt(one, 'commonAnnotations'),
  );
  return edited(kustomization, {
    namePrefix: textAt(options, 'namePrefix'),
    nameSuffix: textAt(options, 'nameSuffix'),
    namespace: textAt(options, 'namespace'),
    commonAnnotations: at(options, 'commonAnnotations') && merged(...annotations),
    labels: labels ? [labels] : [],
    images: textsAt(options, 'images').map(imageOf),
    replicas: mappingsAt(options, 'replicas').map((one) => ({
      ...one,
      count: Number(textAt(one, 'count')),
    })),
    patches: listAt(options, 'patches'),
    components: textsAt(options, 'components').filter(isNeeded),
  });
}

/** Reads `[NAME=]IMAGE[:TAG][@DIGEST]`. */
function imageOf(text: string): JsonObject {
  const [, name, image = '', newTag, digest] =
    /^(?:([^=]+)=)?(.*?)(?::([^:/@]+))?(?:@(.+))?$/.exec(text) ?? [];
  return {
    name: name ?? image,
    ...(name !== undefined && { newName: image }),
    ...(newTag !== undefined && { newTag }),
    ...(digest !== undefined && { digest }),
  };
}
