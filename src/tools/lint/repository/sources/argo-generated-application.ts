// Builds an Application from the templates and the patch of an ApplicationSet.
import {
  isJsonObject,
  namespaceOf,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { applyMergePatch } from '../../../../core/api/meta/patch/merge-patch.ts';
import { RESOURCES_FINALIZER } from '../../plan/effect/argo-cd.ts';
import { buildError } from '../../render/application-source.ts';
import { jsonValueAt, mappingAt, mergeHelmValues, textAt, textsAt } from '../fields.ts';
import { documentsIn } from '../manifest-index.ts';
import { isZero } from './argo-tool-options.ts';

/** The template of a generator, whose absent and empty fields come from that of the set. */
export function mergedTemplate(own: JsonObject, ofSet: JsonObject): JsonObject {
  const members = Object.entries(own).map(([name, value]): [string, Json] => {
    const other = jsonValueAt(ofSet, name);
    if (name === 'valuesObject' || other === undefined) return [name, value];
    if (isJsonObject(value) && isJsonObject(other)) return [name, mergedTemplate(value, other)];
    return [name, isZero(value) ? other : value];
  });
  return { ...ofSet, ...Object.fromEntries(members) };
}

/** `filled` has the `template` and the `patch` after their parameters were filled in. */
export function generatedApplication(filled: Json, set: KubernetesObject): KubernetesObject {
  // Argo CD drops each null when it fills a template, also in Helm values.
  const template = mappingAt(applyMergePatch({}, mappingAt(filled, 'template')));
  const own = textsAt(template, 'metadata', 'finalizers');
  const preserves = jsonValueAt(set, 'spec', 'syncPolicy', 'preserveResourcesOnDeletion') === true;
  const finalizers = own.length > 0 || preserves ? own : [RESOURCES_FINALIZER];
  const { metadata, spec } = patched(
    mergeHelmValues(template, { metadata: { finalizers } }),
    mappingAt(documentsIn(textAt(filled, 'patch') ?? '', 'its templatePatch').find(Boolean)),
  );
  const name = textAt(metadata, 'name') ?? '';
  if (!/^[^\s{}]+$/.test(name))
    throw buildError(`it generates an Application with the name "${name}"`);
  return {
    apiVersion: set.apiVersion,
    kind: 'Application',
    metadata: { ...mappingAt(metadata), name, namespace: namespaceOf(set) },
    spec,
  } as KubernetesObject;
}

/** A strategic merge patch: of the lists only the finalizers are merged. The project stays. */
function patched(application: JsonObject, patch: JsonObject): JsonObject {
  const valuesOf = (object: JsonObject) =>
    mappingAt(object, 'spec', 'source', 'helm', 'valuesObject');
  const nested = Object.keys(valuesOf(patch)).find((name) =>
    [application, patch].map((object) => jsonValueAt(valuesOf(object), name)).every(isCollection),
  );
  if (nested !== undefined) {
    throw buildError(
      `both its template and its templatePatch have ${nested} in valuesObject, which Argo CD cannot merge`,
    );
  }
  const result = mappingAt(applyMergePatch(application, patch));
  const finalizers = [patch, application].flatMap((object) =>
    textsAt(object, 'metadata', 'finalizers'),
  );
  const project = jsonValueAt(application, 'spec', 'project');
  return mergeHelmValues(
    result,
    jsonValueAt(result, 'metadata', 'finalizers')
      ? { metadata: { finalizers: [...new Set(finalizers)] } }
      : {},
    project === undefined ? {} : { spec: { project } },
  );
}

const isCollection = (value: Json | undefined) => typeof value === 'object' && value !== null;
