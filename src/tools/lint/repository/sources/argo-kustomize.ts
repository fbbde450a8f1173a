// A source of Argo CD that is a kustomization, with the edits that the Application makes to it.
import type { JsonObject } from '../../../../core/api/meta/object.ts';
import { buildError } from '../../render/application-source.ts';
import { listAt, mappingAt, mappingsAt, textAt, textsAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import {
  editKustomization,
  kustomizationFileIn,
  kustomizationInputs,
  readKustomization,
} from '../render/kustomization-file.ts';
import { buildKustomization } from '../render/run-kustomize.ts';
import { withEnvironment } from './argo-environment.ts';
import { gitLocationOf, type ArgoSource, type SourceTool } from './argo-source.ts';

export const argoKustomize: SourceTool = {
  plan(source, tree) {
    const { path } = gitLocationOf(source.fields);
    const kustomization = kustomizationOf(source, tree);
    const inputs = kustomizationInputs(kustomization, source.scope);
    return {
      kustomization,
      inputs: [kustomizationFileIn(tree, path) ?? path, ...inputs],
      folder: path === '.' ? undefined : path,
    };
  },
  render(source, tree) {
    const { fields, scope } = source;
    // The kustomization's `helmCharts` are rendered with the source's Kubernetes version and APIs.
    const workspace = {
      ...scope.workspace,
      kubeVersion: textAt(fields, 'kustomize', 'kubeVersion') ?? scope.workspace.kubeVersion,
      apiVersions: [
        ...(scope.workspace.apiVersions ?? []),
        ...textsAt(fields, 'kustomize', 'apiVersions'),
      ],
    };
    return buildKustomization(kustomizationOf(source, tree), { ...scope, workspace });
  },
};

/**
 * Returns the kustomization with the Application's changes. Argo CD makes most of them with
 * `kustomize edit`, and fails wherever that command fails.
 */
function kustomizationOf(source: ArgoSource, tree: FileTree) {
  const kustomization = readKustomization(tree, gitLocationOf(source.fields).path);
  const { content, folder } = kustomization;
  const options = mappingAt(source.fields, 'kustomize');
  const expand = (text: string) => withEnvironment(text, source);
  const isNeeded = (component: string) =>
    !textsAt(content, 'components').includes(component) &&
    (options['ignoreMissingComponents'] !== true || tree.isFolder(pathFrom(folder, component)));
  const replaced = {
    ...withImages(content, textsAt(options, 'images').map(expand)),
    ...withLabels(content, options, expand),
    ...withAnnotations(content, options, expand),
  };
  return editKustomization(
    { ...kustomization, content: { ...content, ...replaced } },
    {
      namePrefix: textAt(options, 'namePrefix'),
      nameSuffix: textAt(options, 'nameSuffix'),
      namespace: textAt(options, 'namespace'),
      replicas: mappingsAt(options, 'replicas').map(replicasOf),
      patches: listAt(options, 'patches'),
      components: [...new Set(textsAt(options, 'components'))].filter(isNeeded),
    },
  );
}

function replicasOf(entry: JsonObject): JsonObject {
  const count = textAt(entry, 'count') ?? '0';
  if (!/^[+-]?\d+$/.test(count)) throw buildError(`${count} is no number of replicas`);
  return { ...entry, count: Number(count) };
}

type Expand = (text: string) => string;

/** Adds the labels or annotations of the options to those that the kustomization has. */
function withPairs(
  old: JsonObject,
  options: JsonObject,
  field: 'Labels' | 'Annotations',
  expand: Expand,
) {
  const added = Object.entries(mappingAt(options, `common${field}`)).map(([name, value]) => {
    if (Object.hasOwn(old, name) && options[`forceCommon${field}`] !== true) {
      throw buildError(
        `its kustomization already has ${name} of its common${field}, which Argo CD refuses without forceCommon${field}`,
      );
    }
    return [name, expand(textAt(value) ?? '').replace(/^"(.*)"$/s, '$1')] as const;
  });
  return { ...old, ...Object.fromEntries(added) };
}

function withAnnotations(content: JsonObject, options: JsonObject, expand: Expand): JsonObject {
  if (!options['commonAnnotations']) return {};
  const old = mappingAt(content, 'commonAnnotations');
  const change = options['commonAnnotationsEnvsubst'] === true ? expand : String;
  return { commonAnnotations: withPairs(old, options, 'Annotations', change) };
}

function withLabels(content: JsonObject, options: JsonObject, expand: Expand): JsonObject {
  if (Object.keys(mappingAt(options, 'commonLabels')).length === 0) return {};
  const includeTemplates = options['labelIncludeTemplates'] === true;
  if (options['labelWithoutSelector'] !== true) {
    if (includeTemplates) throw buildError('its labelIncludeTemplates needs labelWithoutSelector');
    return {
      commonLabels: withPairs(mappingAt(content, 'commonLabels'), options, 'Labels', expand),
    };
  }
  const labels = mappingsAt(content, 'labels');
  const alike = labels.find(
    (object) =>
      object['includeSelectors'] !== true &&
      (object['includeTemplates'] === true) === includeTemplates,
  );
  const pairs = withPairs(mappingAt(alike, 'pairs'), options, 'Labels', expand);
  return {
    labels: alike
      ? labels.map((object) => (object === alike ? { ...object, pairs } : object))
      : [...labels, { pairs, includeTemplates }],
  };
}

/**
 * Merges image overrides into the kustomization. `*` keeps that part of the existing entry. The
 * order of the entries matters, because one may rename an image to the name of another.
 */
function withImages(content: JsonObject, texts: readonly string[]): JsonObject {
  if (texts.length === 0) return {};
  const old = new Map(
    mappingsAt(content, 'images').map((object) => [textAt(object, 'name') ?? '', object]),
  );
  const images = new Map(old);
  for (const image of texts.map(imageOf)) {
    const name = textAt(image, 'name') ?? '';
    const parts = Object.entries(image).map(
      ([part, value]) =>
        [part, value === '*' ? (textAt(old.get(name), part) ?? '') : value] as const,
    );
    images.set(name, Object.fromEntries(parts));
  }
  return { images: [...images].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one) };
}

/** Reads `[NAME=]IMAGE[:TAG][@DIGEST]`. */
function imageOf(text: string): JsonObject {
  const [, name, image = '', newTag, digest] =
    /^(?:([^=]+)=)?(.*?)(?::([^:/@]+))?(?:@(.+))?$/.exec(text) ?? [];
  if (image === text) throw buildError(`its image ${text} has no new name, tag or digest`);
  return {
    name: name ?? image,
    ...(name !== undefined && { newName: image }),
    ...(newTag !== undefined && { newTag }),
    ...(digest !== undefined && { digest }),
  };
}
