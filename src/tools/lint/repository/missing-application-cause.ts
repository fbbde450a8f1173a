// Detects applications that only seem to be missing from a revision, because their declaration
// cannot be read there.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { splitDocuments } from '../../../core/api/meta/yaml-documents.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { buildError } from '../render/application-source.ts';
import { jsonValueAt, orElse } from './fields.ts';
import { isManifestName, objectsIn } from './manifest-index.ts';
import { nodesOf, type ApplicationTree, type ApplicationNode } from './node.ts';
import type { Revision } from './revision.ts';
import { sourceOf } from './sources/declarations.ts';

interface Blocker {
  readonly error: OrdinalError;
  /**
   * The node of the unreadable file or generator, which takes the place of the applications that it
   * would declare.
   */
  readonly node?: ApplicationNode;
}

/**
 * Finds the error that explains why an application is missing from one revision. `node` is the
 * application in the revision that has it, and `deployment` is the other revision.
 */
export function missingApplicationCause(
  node: ApplicationNode,
  deployment: ApplicationTree,
  changedFiles: readonly string[],
): Blocker | undefined {
  const { generator, declaration } = node.application;
  const keys = [
    `file ${node.root.file}`,
    ...(generator ? [`${generator.kind}/${namespaceOf(generator)}/${nameOf(generator)}`] : []),
  ];
  const found = nodesOf(deployment).find(
    ({ application, root }) =>
      keys.includes(application.key) &&
      root.variant === node.root.variant &&
      (application.declaration ?? application.inputs[0]),
  );
  if (found?.result instanceof OrdinalError) return { error: found.result, node: found };
  const written = generator ?? declaration;
  const file =
    written &&
    changedFiles.find((changedFile) => hasGarbled(changedFile, written, deployment.revision));
  if (!written || file === undefined) return undefined;
  const message = `${file} still seems to declare it, but not with a readable kind ${written.kind} and apiVersion ${written.apiVersion}; look for a typo or an invisible character`;
  return { error: buildError(message) };
}

/**
 * Whether the file has a garbled version of the declaration: a document with its name and fields
 * that is no longer recognized as a declaration.
 */
function hasGarbled(file: string, declaration: KubernetesObject, { index }: Revision): boolean {
  const source = sourceOf(declaration);
  // Chart templates are skipped: they cannot be parsed, and may disable the declaration on purpose.
  if (!source || !isManifestName(file) || /(^|\/)templates\//.test(file)) return false;
  const text = index.readText(file);
  if (!text.includes(nameOf(declaration))) return false;
  return splitDocuments(text).some((document) => {
    const words = new Set(document.replaceAll(/(^|\s)#.*/gm, '').match(/[\w.-]+/g));
    const isAlike =
      [nameOf(declaration), 'metadata', 'spec'].every((word) => words.has(word)) &&
      source.fields.some((field) => words.has(field)) &&
      (words.has(source.kind) || words.has(source.group));
    if (!isAlike) return false;
    const [object] = orElse(() => objectsIn(document, file), []);
    // A document that is not an object counts only if it has a top-level `spec`, because a
    // kustomization or a values file may embed a declaration further down.
    if (!object) return /^(?:\{.*)?"?spec"?:/m.test(document);
    const hasFields = source.fields.some((field) => jsonValueAt(object, 'spec', field));
    return !sourceOf(object) && hasFields && nameOf(object) === nameOf(declaration);
  });
}
