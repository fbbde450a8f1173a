// Finds the line of the repository that causes a finding, and the line at which its object is
// written. Renders do not record either, so both are searched for by their text.
import { changedFields, type FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { isJsonObject, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { objectLocation, writtenObjectsIn, fieldLocation } from '../manifest-lines.ts';
import { RULE_TRAITS } from '../rule-traits.ts';
import { changedLines, linesOf, type ChangedLine } from './changed-lines.ts';
import { manifestsOf, type FindingContext } from './finding-context.ts';
import type { RenderedApplicationPair } from './pairs.ts';
import type { Removal } from './removals.ts';
import type { SourceLocation, RenderedApplication } from './rendered-application.ts';

function cached<Key extends object, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const values = new WeakMap<Key, Value>();
  return (key) => {
    const value = values.get(key) ?? compute(key);
    values.set(key, value);
    return value;
  };
}

export const filesOf = cached((application: RenderedApplication) => application.files?.() ?? []);
const writtenIn = cached((application: RenderedApplication) =>
  filesOf(application).flatMap(writtenObjectsIn),
);
export const changesOf = cached(({ old, next }: RenderedApplicationPair) =>
  changedLines(old ? filesOf(old) : [], next ? filesOf(next) : []),
);

const foldersOf = ({ file }: SourceLocation) => file.split('/').slice(0, -1);

/**
 * The number of folder names that two paths share. For example, `base/wiki` and `prod/wiki` share
 * one.
 */
const nearness = (place: SourceLocation, other: SourceLocation | undefined) =>
  other ? foldersOf(place).filter((name) => foldersOf(other).includes(name)).length : 0;

/** The document with the object, whose name may have variables or get a prefix from kustomize. */
export const documentOf = (
  object: KubernetesObject,
  application: RenderedApplication | undefined,
) => application && objectLocation(object, writtenIn(application));

/** The line that sets an annotation for all objects, and so overwrites the object's own value. */
export function commonAnnotationOf(key: string, application: RenderedApplication) {
  return filesOf(application).flatMap(({ path: file, text }): SourceLocation[] => {
    const lines = linesOf(text);
    const start = lines.findIndex((line) => line.startsWith('commonAnnotations:'));
    const end = lines.findIndex((line, index) => index > start && /^[^\s#]/.test(line));
    const at = lines.findIndex(
      (line, index) => index >= start && line.replace(/(^|\s)#.*/, '').includes(key),
    );
    return start >= 0 && at >= 0 && (end < 0 || at < end) ? [{ file, line: at + 1 }] : [];
  })[0];
}

export function declarationLocation(application: RenderedApplication): SourceLocation | undefined {
  const written = application.generator ?? application.declaration;
  const [first] = filesOf(application);
  return (
    application.place ??
    (written && documentOf(written, application)) ??
    (first && { file: first.path, line: 1 })
  );
}

/**
 * Splits a text into words. A tag such as 17.1-bookworm also yields its version, 17.1, because the
 * version may be set separately.
 */
const wordsOf = (text: string) =>
  text
    .split(/[^\w.+-]+/)
    .flatMap((word) => [word, word.replace(/^-/, ''), word.replace(/(?<=^[\d.]+)-.*/, '')]);

function leavesOf(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(leavesOf);
  if (isJsonObject(value)) return Object.values(value).flatMap(leavesOf);
  return typeof value === 'string' || typeof value === 'number' ? [String(value)] : [];
}

/** The words that only the new value has, and those that only the old one has. */
function wordsOfChanges(changes: readonly FieldChange[]): [added: string[], removed: string[]] {
  const [from = [], to = []] = (['from', 'to'] as const).map((side) =>
    changes.flatMap((change) => leavesOf(change[side])).flatMap(wordsOf),
  );
  const only = (words: string[], others: Set<string>) =>
    words.filter((word) => word && !others.has(word));
  return [only(to, new Set(from)), only(from, new Set(to))];
}

function cluesOf(found: FindingContext): [added: string[], removed: string[]] {
  const { finding, fields, removal } = found;
  if (removal?.reason.is === 'retargeted') {
    return [[removal.reason.change.to], [removal.reason.change.from]];
  }
  if (removal) return [[], [nameOf(removal.object), removal.object.kind]];
  if (fields.length > 0) return wordsOfChanges(fields);
  const [old, next] = manifestsOf(found);
  if (!old || !next) return [[nameOf(finding.object)], [nameOf(finding.object)]];
  const pattern = RULE_TRAITS[finding.rule].fields;
  return wordsOfChanges(changedFields(old, next).filter(({ field }) => pattern?.test(field)));
}

const ownDocument = ({ finding, pair }: FindingContext) =>
  documentOf(finding.object, pair.application) ?? documentOf(finding.object, pair.old);

/**
 * Whether `place` is related to the object at `own`: it is in the object's folder, in a folder
 * above it, or in an overlay with that folder's name.
 */
function concerns(place: SourceLocation, own: SourceLocation): boolean {
  const folders = foldersOf(place);
  const ownFolders = foldersOf(own);
  const name = ownFolders.findLast(
    (folder) => !/^(apps?|bases?|manifests|resources)$/.test(folder),
  );
  return (
    folders.every((folder, index) => folder === ownFolders[index]) || folders.includes(name ?? '')
  );
}

/**
 * Finds the changed line that causes a finding. Changes near the object are preferred, because one
 * application may contain many programs, and a commit may change several of them.
 */
function changedCause(found: FindingContext): SourceLocation | undefined {
  const { pair, removal } = found;
  const own = ownDocument(found);
  // A variable or a patch of the parent may be the cause.
  const withValue = lineWithValue(found) ?? (pair.parent && lineWithValue(found, pair.parent));
  const changes = changesOf(pair);
  if (!own) return withValue ?? changes[0] ?? firstOfParent(pair);
  const [near] = changes
    .filter((line) => concerns(line, own))
    .toSorted((left, right) => nearness(right, own) - nearness(left, own));
  // For a removal, the line is found by the object's kind, which also occurs in the files of other
  // objects. It must therefore be near the object.
  const isTelling = withValue && (!removal || !near || concerns(withValue, own));
  if (isTelling) return withValue;
  const isInOneFile = changes.every(({ file }) => file === changes[0]?.file);
  return near ?? (isInOneFile ? (changes[0] ?? firstOfParent(pair)) : undefined) ?? own;
}

/** The changed line that has the value behind a finding. */
export function lineWithValue(found: FindingContext, pair = found.pair): ChangedLine | undefined {
  const { finding, deletion } = found;
  const document = documentOf(deletion?.object ?? finding.object, pair.next);
  const isInside = ({ file, line }: SourceLocation) =>
    document?.file === file && line >= document.lines[0] && line <= document.lines[1];
  const own = ownDocument(found);
  const clues = cluesOf(found).map((words) => new Set(words));
  const [best] = changesOf(pair)
    .filter(({ text, isRemoved }) => wordsOf(text).some((word) => clues[+isRemoved]?.has(word)))
    .toSorted(
      (left, right) =>
        +isInside(right) - +isInside(left) ||
        nearness(right, own) - nearness(left, own) ||
        +left.isRemoved - +right.isRemoved,
    );
  return best;
}

/**
 * Follows a chain of deleted applications up to the removal of the outermost one, which causes this
 * removal.
 */
export function rootRemovalOf(removal: Removal): Removal {
  const through = removal.reason.is === 'ended' ? removal.reason.through : undefined;
  return through?.reason.is === 'ended' ? rootRemovalOf(through) : removal;
}

const firstOfParent = ({ parent }: RenderedApplicationPair) => parent && changesOf(parent)[0];

/**
 * Where to report the removal of an application. Deleting a folder removes a generated application
 * without changing its generator, so the object's own place, `own`, is used then.
 */
function endingPlace(
  { application, parent }: RenderedApplicationPair,
  own: SourceLocation | undefined,
): SourceLocation | undefined {
  const declared = declarationLocation(application);
  if (!application.generator) return declared;
  const changes = parent ? changesOf(parent) : [];
  return changes.find(({ file }) => file === declared?.file) ?? own ?? declared;
}

/** Where the change causes the finding, or else where its object is written. */
export function causeLocationOf(found: FindingContext): SourceLocation | undefined {
  const { pair, finding, removal } = found;
  const { object, path } = finding;
  const ofField = path && fieldLocation({ object, path }, writtenIn(pair.application));
  if (ofField) return ofField;
  const ended = removal?.reason.is === 'ended' ? rootRemovalOf(removal).pair : undefined;
  const own = documentOf(finding.object, pair.application);
  const place = ended
    ? endingPlace(ended, own)
    : finding.isUnchanged || pair.old === pair.next || !pair.old
      ? own
      : changedCause(found);
  const { file, line } = place ?? declarationLocation(pair.application) ?? {};
  return file === undefined || line === undefined ? undefined : { file, line };
}
