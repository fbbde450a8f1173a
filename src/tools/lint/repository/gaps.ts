// Finds changes that two successful renders do not show.
import { posix } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { isRelease } from './application.ts';
import { jsonValueAt, jsonText, mappingsAt, textAt } from './fields.ts';
import { pathFrom } from './git/file-tree.ts';
import type { ApplicationNode } from './node.ts';
import { sidesOf, type ApplicationTrees, type ApplicationNodePair } from './pair-applications.ts';
import { readMapping } from './render/assemble-chart.ts';
import { lockedVersion } from './render/chart-lock.ts';
import type { Revision } from './revision.ts';

/** Why the application is not fully examined. `revision` is the current one. */
export const whyNotExamined = (pair: ApplicationNodePair, revision: Revision) =>
  [sourceGap, repositoryGap, branchGap, digestGap, lockGap]
    .map((find) => find(pair, revision))
    .find(Boolean);

/**
 * Reports a change to a git submodule among the application's inputs. Submodules are not read, so
 * the render lacks their files.
 */
export function submoduleChangeText(
  pair: ApplicationNodePair,
  { previous, current }: ApplicationTrees,
): string | undefined {
  if (!previous) return undefined;
  const before = previous.revision.tree;
  const after = current.revision.tree;
  const unread = sidesOf(pair)
    .flatMap(({ application }) => application.inputs)
    .filter((path) => before.submoduleOf(path) ?? after.submoduleOf(path))
    .find((path) => sidesOf(pair).length < 2 || before.idOf(path) !== after.idOf(path));
  return unread && `the change affects the git submodule ${unread}, which is not read`;
}

/**
 * Reports a `sourceRef` that now names a source outside the repository, which may be a typo. A
 * source that was already missing before is assumed to be defined elsewhere.
 */
function sourceGap({ previous, current }: ApplicationNodePair): string | undefined {
  const { missingSource, declaration } = current?.application ?? {};
  const [before, after] = [previous?.application.declaration, declaration].map((object) =>
    jsonText(jsonValueAt(object, 'spec', 'sourceRef')),
  );
  if (!previous || missingSource === undefined || before === after) return undefined;
  return `it now follows ${missingSource}, which is not in the repository`;
}

/**
 * Reports a switch to another repository. That repository's content is unknown, even if the same
 * path exists in this one.
 */
function repositoryGap(
  { previous, current }: ApplicationNodePair,
  { remotes }: Revision,
): string | undefined {
  const [before = [], after = []] = [previous, current].map(
    (node) => node?.application.repositories,
  );
  const other = after.find((name) => !before.includes(name) && !remotes.includes(name));
  if (before.length === 0 || other === undefined) return undefined;
  return `it now follows ${other}, which is no remote of this clone, and the repositories were not compared`;
}

function branchGap({ previous, current }: ApplicationNodePair): string | undefined {
  const [before = [], after = []] = [previous, current].map((node) => node?.application.branches);
  const other = before.length > 0 ? after.find((branch) => !before.includes(branch)) : undefined;
  if (other === undefined) return undefined;
  return `it now follows ${other ? `the branch ${other}` : 'the default branch'}, and the branches were not compared`;
}

function digestGap({ previous, current }: ApplicationNodePair): string | undefined {
  const pinOf = ({ result }: Partial<ApplicationNode> = {}) =>
    result && !(result instanceof OrdinalError) && isRelease(result) ? result.pin : undefined;
  const from = pinOf(previous);
  const to = pinOf(current);
  if (!from || !to || from.version !== to.version || from.digest === to.digest) return undefined;
  const missing = [from, to].find(({ isPulled }) => !isPulled);
  return missing && `only the digest of its chart changes, and ${missing.digest} cannot be pulled`;
}

/**
 * Reports a lock file that does not match Chart.yaml. `lint` renders the versions in Chart.yaml,
 * but a deployer that finds such a lock file does not use them.
 */
function lockGap({ current }: ApplicationNodePair, { tree }: Revision): string | undefined {
  const { inputs = [], declaration } = current?.application ?? {};
  const dependenciesIn = (file: string) =>
    tree.isFile(file) ? mappingsAt(readMapping(file, tree.text(file)), 'dependencies') : [];
  const isStale = (file: string) => {
    const folder = posix.dirname(file);
    if (tree.isFolder(pathFrom(folder, 'charts'))) return false;
    return dependenciesIn(pathFrom(folder, 'Chart.yaml')).some(
      (object) =>
        !lockedVersion(
          dependenciesIn(file),
          textAt(object, 'name') ?? '',
          textAt(object, 'version'),
        ),
    );
  };
  const isRendered = declaration !== undefined && !(current?.result instanceof OrdinalError);
  const stale = (isRendered ? inputs : [])
    .filter((file) => posix.basename(file) === 'Chart.lock' && tree.isFile(file))
    .find(isStale);
  return (
    stale && `${stale} does not fit Chart.yaml, so its dependencies are not deployed as listed`
  );
}
