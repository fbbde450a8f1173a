// Where an application is written, and which files the report may point to.
import { posix } from 'node:path';
import { nameOf } from '../../../core/api/meta/object.ts';
import { objectLocation, writtenObjectsIn } from '../plan/manifest-lines.ts';
import type { SourceLocation, SourceFile } from '../plan/repository/rendered-application.ts';
import { mappingAt, mappingsAt, textAt } from './fields.ts';
import { isWithin } from './git/file-tree.ts';
import type { ApplicationNode } from './node.ts';
import type { Revision } from './revision.ts';

/**
 * A parent with more files than this is assumed to have many applications, each in a folder of its
 * own.
 */
const OWN_FILES_MAX = 60;

export function sourceLocationOf(node: ApplicationNode, revision: Revision): SourceLocation {
  const { application, parent, root } = node;
  const written = application.generator ?? application.declaration;
  if (!written) return { file: application.reads?.[0] ?? root.file, line: 1 };
  const { index } = revision;
  const files = parent?.application.inputs ?? [root.file];
  const ofKind = files
    .filter((path) => /\.(ya?ml|tpl)$/.test(path))
    .map((path) => ({ path, text: index.readText(path) }))
    .filter(({ text }) => text.includes(written.apiVersion) && text.includes(written.kind))
    .flatMap(writtenObjectsIn)
    .filter(({ kind, text }) => kind === written.kind && text.includes(written.apiVersion));
  const { file, line } = objectLocation(written, ofKind) ??
    ofKind[0] ?? { file: files[0] ?? root.file, line: 1 };
  return { file: revision.tree.realPath(file) ?? file, line };
}

/** An application's own files, the file of its declaration, and its parent's files for it. */
export function pathsOf(node: ApplicationNode, revision: Revision): string[] {
  const { file } = sourceLocationOf(node, revision);
  const ofParent = node.parent?.application.inputs ?? [];
  const isDedicated = ofParent.length <= OWN_FILES_MAX && node.application.isRelease === true;
  const beside = ofParent.filter(
    (path) => isDedicated || (node.application.isRelease && isWithin(path, posix.dirname(file))),
  );
  const all = [file, ...(node.application.reads ?? []), ...node.application.inputs, ...beside];
  return [...new Set(all.map((path) => revision.tree.realPath(path) ?? path))];
}

/** The files of the objects from which a declaration takes its values, variables or chart. */
export function referredPaths(
  { application: { declaration } }: ApplicationNode,
  { index }: Revision,
): string[] {
  const spec = mappingAt(declaration, 'spec');
  const references = [
    ...mappingsAt(spec, 'valuesFrom'),
    ...mappingsAt(spec, 'postBuild', 'substituteFrom'),
    ...mappingsAt(spec, 'inputsFrom').map((object) => ({
      kind: 'ResourceSetInputProvider',
      ...object,
    })),
    mappingAt(spec, 'chartRef'),
  ];
  return references.flatMap((reference) =>
    index
      .objectsOfKind(textAt(reference, 'kind') ?? '')
      .filter(([, one]) => nameOf(one) === (textAt(reference, 'name') ?? nameOf(one)))
      .map(([file]) => file),
  );
}

export const filesOf = (node: ApplicationNode, revision: Revision): SourceFile[] =>
  [...new Set([...pathsOf(node, revision), ...referredPaths(node, revision)])]
    .filter(
      (path) => /\.(ya?ml|json|tpl|gotmpl|env|lock)$/.test(path) && revision.tree.isFile(path),
    )
    .map((path) => ({ path, text: revision.index.readText(path) }));
