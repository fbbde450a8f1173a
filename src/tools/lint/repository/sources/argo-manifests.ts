// Reads manifests as strictly as Argo CD does, which renders nothing if one of them is wrong.
import {
  isJsonObject,
  nameOf,
  type Json,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { splitDocuments } from '../../../../core/api/meta/yaml-documents.ts';
import { buildError } from '../../render/application-source.ts';
import { mappingAt, textAt } from '../fields.ts';
import { documentsIn, objectsAmong } from '../manifest-index.ts';

const hasKind = (document: Json) =>
  isJsonObject(document) && textAt(document, 'kind') !== undefined;

export function manifestsIn(text: string, origin: string): KubernetesObject[] {
  const documents = documentsIn(text, origin);
  if (documents.some((document) => document !== null && !hasKind(document))) {
    throw buildError(`${origin} has a document without a kind, which Argo CD refuses`);
  }
  return objectsAmong(documents);
}

/** The objects in a file of a folder. A YAML file is ignored unless it looks like a manifest. */
export function manifestsInFile(text: string, file: string): KubernetesObject[] {
  if (text.includes('+argocd:skip-file-rendering')) return [];
  const isManifest =
    file.endsWith('.json') ||
    ['apiVersion:', 'kind:', 'metadata:'].every((field) => text.includes(field)) ||
    beginsWithObject(text, file);
  return isManifest ? manifestsIn(text, file) : [];
}

function beginsWithObject(text: string, file: string): boolean {
  try {
    for (const part of splitDocuments(text)) {
      const document = documentsIn(part, file).find((candidate) => candidate !== null);
      if (document !== undefined) return hasKind(document);
    }
  } catch {
    // Argo CD assumes that an unparsable file belongs to another program, and skips it.
  }
  return false;
}

/**
 * Throws if an annotation is not a string. Argo CD rejects that when it adds its own annotation,
 * which it does to all objects except CRDs.
 */
export function checkAnnotations(object: KubernetesObject): void {
  const [name] =
    Object.entries(mappingAt(object, 'metadata', 'annotations')).find(
      ([, value]) => value !== null && typeof value !== 'string',
    ) ?? [];
  if (name === undefined || object.kind === 'CustomResourceDefinition') return;
  throw buildError(
    `the annotation ${name} of ${object.kind} ${nameOf(object)} is no string, which Argo CD refuses`,
  );
}
