// Finds the roots of a revision: the files from which the others are reached. A file that is in the
// folder of an application, but that nothing reads, is switched off and is no root.
import { posix } from 'node:path';
import { unreadableApplication, type Application, type FileSource } from './application.ts';
import {
  addNode,
  applicationsOf,
  asFailure,
  declarationsIn,
  renderDescendants,
} from './deployment.ts';
import { once } from './fields.ts';
import { depthOf, pathFrom } from './git/file-tree.ts';
import { objectsIn } from './manifest-index.ts';
import type { ApplicationTree, ApplicationRoot } from './node.ts';
import { isKustomizationFile } from './render/kustomization-file.ts';
import type { Revision } from './revision.ts';
import { declaresByTemplates, sourcesIn } from './sources/declarations.ts';
import { helmfile } from './sources/helmfile.ts';
import { plainChart } from './sources/plain-chart.ts';
import { plainFolder } from './sources/plain-folder.ts';
import { plainKustomization } from './sources/plain-kustomization.ts';

const FILE_SOURCES: readonly FileSource[] = [helmfile, plainChart, plainKustomization];

/** A file that is a root unless another one leads to it. */
interface Candidate {
  readonly file: string;
  readonly isDeclared: boolean;
  /** The files to which it leads, as far as they are known without rendering. */
  readonly inputs: readonly string[];
  readonly leadsAnywhere?: boolean | undefined;
  readonly open: () => Promise<[ApplicationRoot, readonly Application[]][]>;
}

export async function findApplicationTree(revision: Revision): Promise<ApplicationTree> {
  const first = await searchRoots(revision, new Set());
  // A patch or a replacement may set an application's path. Only a render shows that, so a supposed
  // root may turn out to belong to a later root.
  const order = new Map(first.roots.map((root, index) => [root, index]));
  const late = first.roots.flatMap(({ file }, index) =>
    (first.readers.get(file) ?? [])
      .filter(({ application, root }) => application.declaration && (order.get(root) ?? 0) > index)
      .map(({ root }) => root.file),
  );
  return late.length === 0 ? first : await searchRoots(revision, new Set(late));
}

/** The files in `leading` are opened before the others. */
async function searchRoots(
  revision: Revision,
  leading: ReadonlySet<string>,
): Promise<ApplicationTree> {
  const deployment: ApplicationTree = { revision, roots: [], readers: new Map() };
  const files = [...revision.tree.entries.keys()].filter((file) => !file.startsWith('.github/'));
  const candidates = new Map<string, Candidate>();
  for (const file of files) {
    const source = FILE_SOURCES.find((fileSource) => fileSource.matches(file, revision));
    if (source) candidates.set(file, fileCandidate(file, source, revision));
    else if (sourcesIn(file, revision).length > 0) {
      candidates.set(file, await declaredCandidate(file, deployment));
    }
  }
  const coverage = coverageOf(candidates, deployment);
  const openAll = async (isWanted: (file: string) => boolean) => {
    const rank = ({ file }: Candidate) => Number(!leading.has(file));
    for (const candidate of byReach(candidates, revision).sort((a, b) => rank(a) - rank(b))) {
      if (isWanted(candidate.file))
        await coverage.open(candidate, { isWeak: candidate.isDeclared });
    }
    for (const file of files.filter(
      (candidate) => isWanted(candidate) && !coverage.has(candidate, true),
    )) {
      if (!plainFolder.matches(file, revision) || coverage.has(file, true)) continue;
      await coverage.open(fileCandidate(file, plainFolder, revision), { isWeak: true });
    }
  };
  const isHidden = (file: string) => /(^|\/)\./.test(file);
  await openAll((file) => !isHidden(file));
  if (deployment.roots.length === 0) await openAll(isHidden);
  return deployment;
}

function fileCandidate(file: string, source: FileSource, revision: Revision): Candidate {
  const open: Candidate['open'] = async () =>
    (await source.variants(file, revision)).map(({ name, isGuess, applications }) => [
      { file, variant: name, isGuess, isDeclared: false, nodes: new Map() },
      applications,
    ]);
  return {
    file,
    isDeclared: false,
    inputs: source.inputs(file, revision),
    leadsAnywhere: source.leadsAnywhere,
    open,
  };
}

async function declaredCandidate(file: string, deployment: ApplicationTree): Promise<Candidate> {
  const { revision } = deployment;
  const root: ApplicationRoot = { file, isDeclared: true, nodes: new Map() };
  const read = once(async () => {
    const all: Application[] = [];
    for (const declaration of declarationsIn(file, revision)) {
      all.push(...(await applicationsOf(declaration, { root, parent: undefined }, deployment)));
    }
    // If an application manages this very file, only that one is a root, because it deploys the
    // others with its patches applied.
    const managing = all.filter(({ inputs }) => inputs.includes(file));
    return managing.length > 0 ? managing : all;
  });
  const leadsOn =
    sourcesIn(file, revision).some((source) => source.isBranch) ||
    /GitRepository|HelmChart/.test(revision.index.readText(file));
  return {
    file,
    isDeclared: true,
    inputs: leadsOn ? (await read()).flatMap(({ inputs }) => inputs) : [],
    open: async () => [[root, [...(await read()), ...unparsed(file, revision)]]],
  };
}

function unparsed(file: string, revision: Revision): Application[] {
  try {
    objectsIn(revision.tree.text(file), file);
    return [];
  } catch (error) {
    const deployer = sourcesIn(file, revision)[0]?.deployer ?? 'kubectl';
    const fields = { key: `file ${file}`, name: file, deployer, inputs: [file] } as const;
    return [unreadableApplication(fields, asFailure(error, revision))];
  }
}

/**
 * Sorts the candidates so that each comes before all files that it reaches, unless those also reach
 * it.
 */
function byReach(candidates: ReadonlyMap<string, Candidate>, revision: Revision): Candidate[] {
  const edges = new Map(
    [...candidates.values()].map((candidate) => [
      candidate,
      candidate.inputs.flatMap((file) => candidates.get(file) ?? []),
    ]),
  );
  const generating = new Set(
    [...edges.keys()].filter(
      (candidate) => candidate.leadsAnywhere ?? declaresByTemplates(candidate.inputs, revision),
    ),
  );
  const ranked = [...edges.keys()].map((candidate) => {
    const reached = new Set([candidate]);
    for (const one of reached) for (const next of edges.get(one) ?? []) reached.add(next);
    // If a chart generates applications, only a render shows which files they read.
    const isOpen = [...reached].some((one) => generating.has(one));
    return { candidate, isOpen, reach: reached.size, depth: depthOf(candidate.file) };
  });
  return ranked
    .sort(
      (left, right) =>
        +right.isOpen - +left.isOpen ||
        right.reach - left.reach ||
        +right.candidate.isDeclared - +left.candidate.isDeclared ||
        left.depth - right.depth ||
        (left.candidate.file < right.candidate.file ? -1 : 1),
    )
    .map(({ candidate }) => candidate);
}

/** The files that a kustomization lists in comments. */
function commentedOutIn(file: string, { index }: Revision): string[] {
  if (!isKustomizationFile(file)) return [];
  const paths = index.readText(file).matchAll(/^[ \t]*#[ \t]*- +(\S+\.ya?ml)\b/gm);
  return Array.from(paths, ([, path = '']) => pathFrom(posix.dirname(file), path));
}

function coverageOf(candidates: ReadonlyMap<string, Candidate>, deployment: ApplicationTree) {
  const { readers } = deployment;
  const managed = new Set<string>();
  const plain = new Set<string>();
  const reached = new Set<string>();
  const isIn = (path: string, folders: ReadonlySet<string>): boolean =>
    path !== '.' && (folders.has(posix.dirname(path)) || isIn(posix.dirname(path), folders));
  /**
   * Whether the file is already covered and so is not a root. A weak candidate is also covered if
   * it lies inside a plain kustomization or a chart.
   */
  const has = (file: string, isWeak: boolean) =>
    readers.has(file) || reached.has(file) || isIn(file, managed) || (isWeak && isIn(file, plain));
  const open = async (candidate: Candidate, { isWeak }: { isWeak: boolean }) => {
    if (has(candidate.file, isWeak)) return;
    const opened = (await candidate.open()).filter(([, applications]) => applications.length > 0);
    const nodes = opened.flatMap(([root, applications]) => {
      deployment.roots.push(root);
      return applications.flatMap(
        (application) => addNode(application, { root, parent: undefined }, deployment) ?? [],
      );
    });
    await renderDescendants(
      nodes.filter(({ isBranch }) => isBranch),
      deployment,
    );
    const folder = posix.dirname(candidate.file);
    if (!isWeak && !candidate.leadsAnywhere && folder !== '.') plain.add(folder);
    for (const { application, isExpanded } of opened.flatMap(([root]) => [
      ...root.nodes.values(),
    ])) {
      for (const one of application.folders ?? []) managed.add(one);
      // Also marks the charts of its HelmReleases as reached, because those releases have not been
      // expanded into applications yet.
      const inner = isExpanded
        ? []
        : application.inputs.flatMap((file) => candidates.get(file) ?? []);
      for (const file of inner.flatMap((one) => (one.isDeclared ? one.inputs : [])))
        reached.add(file);
      // A commented-out file is disabled under Flux. Under Argo CD, users often apply such files by
      // hand.
      const commented = application.deployer === 'flux' ? application.inputs : [];
      for (const file of commented.flatMap((path) => commentedOutIn(path, deployment.revision))) {
        const off = candidates.get(file);
        if (off?.isDeclared) for (const input of [file, ...off.inputs]) reached.add(input);
      }
    }
  };
  return { has, open };
}
