// Finds the applications that a change can affect, and expands only those.
import { posix } from 'node:path';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { OPTIONS_FILES } from '../render/options-file-names.ts';
import { renderDescendants } from './deployment.ts';
import { jsonValueAt, jsonText, textAt } from './fields.ts';
import { isWithin } from './git/file-tree.ts';
import {
  ancestorsOf,
  hasFailed,
  objectsOf,
  type ApplicationTree,
  type ApplicationNode,
  type ApplicationRoot,
} from './node.ts';
import {
  pairApplications,
  SIDES,
  sidesOf,
  type ApplicationTrees,
  type ApplicationNodePair,
} from './pair-applications.ts';
import { dashPrefixesOf } from './related-applications.ts';
import { chartInputs } from './render/assemble-chart.ts';
import { sourcesIn } from './sources/declarations.ts';

export interface AffectedApplications {
  readonly pairs: readonly ApplicationNodePair[];
  readonly changed: ReadonlySet<ApplicationNodePair>;
  /** Changed files that may be manifests or values, and that no application reads. */
  readonly unread: readonly string[];
}

/** The kinds to which a HelmRelease or a ResourceSet in another folder may refer. */
const REFERRED_KINDS =
  /^(ConfigMap|Secret|(Git|Helm|OCI)Repository|HelmChart|ResourceSetInputProvider)$/;

/** Without a previous revision, all are affected. */
export async function findAffected(
  deployments: ApplicationTrees,
  changedFiles: readonly string[],
): Promise<AffectedApplications> {
  if (deployments.previous) dropLeftovers(deployments.previous, deployments.current, changedFiles);
  const prints = new Map<ApplicationNode, string>();
  const namesInFiles = changedNames(deployments, changedFiles);
  for (;;) {
    dropAssumed(pairApplications(deployments));
    const pairs = pairApplications(deployments);
    const changed = new Set(belowAbandonedRoots(pairs));
    for (const pair of pairs) {
      for (const side of SIDES) {
        const node = pair[side];
        const deployment = deployments[side];
        if (!node || !deployment || prints.has(node) || sidesOf(pair).length < 2) continue;
        prints.set(node, await fingerprintOf(node, deployment));
      }
      const [before, after] = sidesOf(pair).map((node) => prints.get(node));
      if (after === undefined || before !== after) changed.add(pair);
    }
    const names = new Set([
      ...namesInFiles,
      ...[...changed].flatMap(changedObjects),
      ...[...changed].flatMap(newReleases),
    ]);
    const isNeeded = (pair: ApplicationNodePair) =>
      changed.has(pair) ||
      sidesOf(pair).some(({ isExpanded }) => isExpanded) ||
      mayRefer(pair.current, names, deployments.current);
    const open = pairs.filter((pair) => sidesOf(pair).some(isOpen) && isNeeded(pair));
    if (open.length === 0) {
      // A parent that failed to render counts as changed if it may refer to a changed object,
      // because its patches may pass that object on to its children.
      for (const pair of pairs.filter(({ current }) => current?.isBranch && hasFailed(current))) {
        if (mayRefer(pair.current, names, deployments.current)) changed.add(pair);
      }
      return withUnread({ pairs, changed }, deployments, changedFiles);
    }
    await Promise.all(
      SIDES.map(async (side) => {
        const deployment = deployments[side];
        if (deployment)
          await renderDescendants(
            open.flatMap((pair) => pair[side] ?? []),
            deployment,
          );
      }),
    );
  }
}

/**
 * Returns the applications below a root that no longer declares itself. Such a root is pruned,
 * which may delete all of them.
 */
function belowAbandonedRoots(pairs: readonly ApplicationNodePair[]): ApplicationNodePair[] {
  const declaresItself = (node: ApplicationNode) =>
    objectsOf(node).some(
      (object) =>
        object.kind === node.application.declaration?.kind &&
        nameOf(object) === nameOf(node.application.declaration),
    );
  const roots = pairs.flatMap(({ previous, current }) =>
    previous &&
    !previous.parent &&
    current &&
    !hasFailed(current) &&
    declaresItself(previous) &&
    !declaresItself(current)
      ? previous
      : [],
  );
  return pairs.filter(
    ({ previous }) => previous && ancestorsOf(previous).some((node) => roots.includes(node)),
  );
}

/**
 * Whether the application has yet to be expanded. A Helm release never is: it declares no
 * applications, and is rendered only on request.
 */
const isOpen = ({ isExpanded, application }: ApplicationNode) =>
  !isExpanded && !application.isRelease;

async function fingerprintOf(node: ApplicationNode, { revision }: ApplicationTree) {
  const { application } = node;
  // The ancestors are part of the fingerprint, because deleting any of them deletes the
  // application.
  const above = ancestorsOf(node).map((ancestor) => [
    ancestor.key,
    ancestor.application.generator?.metadata.name,
  ]);
  const { declaration, generator, destination, inputs } = application;
  const settings = await application.settings?.().catch(errorMessage);
  const ofGenerator = generator && [
    generator.metadata,
    jsonValueAt(generator, 'spec', 'syncPolicy'),
  ];
  const files = inputs.map((file) => `${file} ${revision.tree.idOf(file)}`);
  return jsonText([declaration, ofGenerator, above, destination, settings, files]);
}

/**
 * Drops the roots whose files belong to an application in the other revision. Such a folder was
 * switched off, archived or is not deployed yet, and as an application of its own it would seem to
 * keep that application's objects.
 */
function dropLeftovers(
  previous: ApplicationTree,
  current: ApplicationTree,
  changed: readonly string[],
) {
  const readersOf = (file: string, { readers }: ApplicationTree) => readers.get(file) ?? [];
  const isUsed = ({ file, nodes }: ApplicationRoot, other: ApplicationTree) =>
    !other.roots.some((root) => root.file === file) &&
    readersOf(file, other).some(({ key }) => !nodes.has(key));
  const readText = (file: string, { revision }: ApplicationTree) => revision.index.readText(file);
  const moved = new Set(
    changed
      .filter((file) => !current.revision.tree.entries.has(file))
      .filter((file) =>
        readersOf(file, previous).some(({ application }) => application.declaration),
      )
      .filter((file) => !previous.roots.some((root) => root.file === file))
      .map((file) => readText(file, previous)),
  );
  const isArchived = ({ file }: ApplicationRoot) =>
    !previous.revision.tree.entries.has(file) && moved.has(readText(file, current));
  const kept = [
    previous.roots.filter((root) => root.isDeclared || !isUsed(root, current)),
    current.roots.filter((root) => !isUsed(root, previous) && !isArchived(root)),
  ];
  for (const [index, { roots }] of [previous, current].entries()) {
    roots.splice(0, roots.length, ...(kept[index] ?? []));
  }
}

/**
 * If a parent fails in only one revision, drops the children that were assumed from its raw files,
 * because they cannot be compared with rendered ones.
 */
function dropAssumed(pairs: readonly ApplicationNodePair[]): void {
  for (const pair of pairs) {
    const [failed, ...others] = sidesOf(pair).filter(hasFailed);
    if (!failed || others.length > 0 || sidesOf(pair).length < 2) continue;
    const isBelow = (node: ApplicationNode | undefined): boolean =>
      !!node && (node.parent === failed || isBelow(node.parent));
    for (const node of [...failed.root.nodes.values()].filter(isBelow))
      failed.root.nodes.delete(node.key);
  }
}

function changedObjects(pair: ApplicationNodePair): string[] {
  const [before = new Map(), after = new Map()] = sidesOf(pair).map(
    (node) =>
      new Map(
        objectsOf(node)
          .filter(({ kind }) => REFERRED_KINDS.test(kind))
          .map((object) => [
            `${object.kind}/${namespaceOf(object)}/${nameOf(object)}`,
            jsonText(object),
          ]),
      ),
  );
  return [...before.keys(), ...after.keys()]
    .filter((key) => before.get(key) !== after.get(key))
    .flatMap((key: string) =>
      key.startsWith('Secret/') ? dashPrefixesOf(posix.basename(key)) : posix.basename(key),
    );
}

/**
 * The names of the HelmReleases that the change adds, which are needed because another
 * Kustomization may already declare a release of the same name.
 */
function newReleases({ previous, current }: ApplicationNodePair): string[] {
  const namesIn = (node: ApplicationNode | undefined) =>
    (node ? objectsOf(node) : []).filter(({ kind }) => kind === 'HelmRelease').map(nameOf);
  const old = new Set(namesIn(previous));
  return namesIn(current).filter((name) => !old.has(name));
}

/** The names by which a declaration could refer to a changed file, its objects or its chart. */
function changedNames(deployments: ApplicationTrees, changed: readonly string[]): string[] {
  const files = new Set(changed);
  return SIDES.flatMap((side) => deployments[side] ?? []).flatMap(({ revision, readers }) => {
    const { tree, index } = revision;
    const charts = [...tree.entries.keys()]
      .filter((file) => posix.basename(file) === 'Chart.yaml')
      .map((file) => posix.dirname(file));
    const isInChart = changed.some((file) => charts.some((chart) => isWithin(file, chart)));
    const isChanged = (chart: string) =>
      chartInputs(tree, chart).some((file) => files.has(tree.realPath(file) ?? file));
    const unread = changed.filter((file) => !readers.has(file));
    return [
      ...(isInChart ? charts.filter(isChanged) : []).map((chart) => posix.basename(chart)),
      ...unread
        .filter((file) => /\.(ya?ml|tgz)$/.test(file) || tree.submoduleOf(file))
        .map((file) => posix.basename(file)),
      ...unread
        .flatMap((file) => (index.kindsIn(file).length > 0 ? index.objectsIn(file) : []))
        .flatMap((object) => (REFERRED_KINDS.test(object.kind) ? nameOf(object) : [])),
    ].map((name) => (name === '.' ? 'GitRepository' : name));
  });
}

function mayRefer(
  node: ApplicationNode | undefined,
  names: ReadonlySet<string>,
  { revision }: ApplicationTree,
) {
  if (!node || names.size === 0) return false;
  const { inputs, declaration } = node.application;
  if (!inputs.some((file) => sourcesIn(file, revision).length > 0)) return false;
  const texts = [
    jsonText(jsonValueAt(declaration, 'spec')),
    ...inputs.map((file) => revision.index.readText(file)),
  ];
  // The name in a reference may be assembled by a patch or from a variable, so it may not appear
  // literally.
  const isIndirect = texts.some((text) =>
    /(?:Ref|From):\s+(?:.*\n){0,3}?.*name: .*\$\{/.test(text),
  );
  const own = textAt(declaration, 'metadata', 'name') ?? '';
  return (
    (isIndirect && [...names].some((name) => name.includes(own))) ||
    texts.some((text) => text.match(/[\w.-]+/g)?.some((word) => names.has(word)))
  );
}

const isUndeclared = ({ application: { deployer }, isBranch }: ApplicationNode) =>
  !isBranch && (deployer === 'kubectl' || deployer === 'helm');

/**
 * Adds the changed files that no application reads. If there are any, or an undeclared folder has
 * changed, applications that cannot be rendered count as affected, because they may be the ones
 * that use them.
 */
function withUnread(
  { pairs, changed }: { pairs: readonly ApplicationNodePair[]; changed: Set<ApplicationNodePair> },
  deployments: ApplicationTrees,
  changedFiles: readonly string[],
): AffectedApplications {
  const all = SIDES.flatMap((side) => deployments[side] ?? []);
  const rootFiles = new Set(all.flatMap(({ roots }) => roots.map(({ file }) => file)));
  const isSubmodule = (file: string) => all.some(({ revision }) => revision.tree.submoduleOf(file));
  const unread = changedFiles
    .filter(
      (file) => (/\.(ya?ml|gotmpl)$/.test(file) && !/(^|\/)\./.test(file)) || isSubmodule(file),
    )
    .filter((file) => !OPTIONS_FILES.includes(posix.basename(file)))
    .filter((file) => !rootFiles.has(file) && !all.some(({ readers }) => readers.has(file)));
  const parents = new Set(pairs.map(({ current }) => current?.parent));
  const isUnclaimed = unread.length > 0 || [...changed].flatMap(sidesOf).some(isUndeclared);
  // If a parent's children are known, an unread file can matter to it only if the file is a
  // manifest, which a patch could pull in.
  const hasManifest = unread.some((file) =>
    all.some(({ revision }) => revision.index.kindsIn(file).length > 0),
  );
  for (const pair of isUnclaimed ? pairs : []) {
    const node = pair.current;
    if (!node?.isBranch || !hasFailed(node)) continue;
    if (!parents.has(node) || hasManifest) changed.add(pair);
  }
  return { pairs, changed, unread };
}
