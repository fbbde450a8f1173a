// Builds a kustomization with kustomize, or else with kubectl.
import { chmodSync } from 'node:fs';
import { devNull } from 'node:os';
import { join } from 'node:path';
import type { JsonObject, KubernetesObject } from '../../../../core/api/meta/object.ts';
import { runTool } from '../../../../core/shell/run-tool.ts';
import { buildError, inputError } from '../../render/application-source.ts';
import { jsonText } from '../fields.ts';
import { fileTree } from '../git/file-tree.ts';
import { objectsIn } from '../manifest-index.ts';
import type { Revision } from '../revision.ts';
import { withPlaceholdersForEncrypted } from '../unknown-values.ts';
import {
  digestOfFiles,
  notCachedError,
  programEnvironment,
  computeOnce,
  writeFolder,
  type Workspace,
} from '../workspace.ts';
import { cachedBuild } from './cached-build.ts';
import { copyKustomization, HELM_GENERATED, type KustomizationCopy } from './copy-kustomization.ts';
import type { Kustomization } from './kustomization-file.ts';

/** A thousand objects take a few seconds. */
const KUSTOMIZE_MINUTES_MAX = 5;

export async function buildKustomization(
  kustomization: Kustomization,
  revision: Revision,
): Promise<readonly KubernetesObject[]> {
  const { workspace } = revision;
  const { text, key } = await buildText(kustomization, revision, []);
  return computeOnce(workspace, `objects ${key}`, () =>
    objectsIn(text, kustomization.folder).map((object) =>
      withPlaceholdersForEncrypted(unmarked(object), workspace),
    ),
  );
}

/**
 * Removes the `HELM_GENERATED` annotation, which older versions of kustomize leave on the object.
 */
function unmarked(object: KubernetesObject): KubernetesObject {
  const { annotations: all, ...metadata } = object.metadata;
  const { [HELM_GENERATED]: mark, ...annotations } = all ?? {};
  if (mark === undefined) return object;
  const hasOthers = Object.keys(annotations).length > 0;
  return { ...object, metadata: { ...metadata, ...(hasOthers && { annotations }) } };
}

/** Applies the fields of a kustomization to objects that are in no file. */
export async function applyKustomizeFields(
  objects: readonly KubernetesObject[],
  content: JsonObject,
  revision: Revision,
) {
  const text = Buffer.from(objects.map(jsonText).join('\n---\n'));
  const tree = fileTree(new Map([['objects', { id: '', type: 'file' }]]), () => text);
  const kustomization = { tree, folder: '.', content: { ...content, resources: ['objects'] } };
  return await buildKustomization(kustomization, revision);
}

/**
 * Starts kustomize early for a kustomization that will probably be built, so that the real build
 * can reuse the result. The kustomization may turn out to be unused, so nothing is downloaded, no
 * plugin runs, and errors are ignored.
 */
export async function startBuild(kustomization: Kustomization, revision: Revision) {
  const local: Revision = {
    ...revision,
    workspace: { ...revision.workspace, offline: true, allowExec: false, results: new Map() },
    treeOf: (place) =>
      revision.isHere(place) ? revision.treeOf(place) : Promise.reject(notCachedError(place.path)),
  };
  const copy = await copyOf(kustomization, local, []).catch(() => undefined);
  if (!copy) return undefined;
  const { workspace } = revision;
  const { folder } = kustomization;
  const key = digestOfFiles(copy.files);
  const version = versionOf(workspace).catch(() => undefined);
  const text = sharedText(key, workspace, () =>
    cachedBuild({ folder, key, version, run: () => run(copy, folder, workspace) }, revision),
  );
  return { ended: Promise.allSettled([text, version]) };
}

async function versionOf(workspace: Workspace): Promise<string | undefined> {
  const options = optionsOf(programEnvironment(workspace), workspace);
  const outcome =
    (await runTool(['kustomize', 'version'], options)) ??
    (await runTool(['kubectl', 'version', '--client'], options));
  return outcome?.exitCode === 0 && /\d\.\d/.test(outcome.stdout) ? outcome.stdout : undefined;
}

async function buildText(
  kustomization: Kustomization,
  revision: Revision,
  parents: readonly Kustomization[],
) {
  const copy = await copyOf(kustomization, revision, parents);
  const { workspace } = revision;
  const key = digestOfFiles(copy.files);
  const text = await sharedText(key, workspace, () => run(copy, kustomization.folder, workspace));
  return { text, key };
}

async function copyOf(
  kustomization: Kustomization,
  revision: Revision,
  parents: readonly Kustomization[],
) {
  const copy: KustomizationCopy = {
    files: new Map(),
    origins: new Map(),
    programs: new Set(),
    hasPlugins: false,
  };
  const build = async (inner: Kustomization, outer: readonly Kustomization[]): Promise<string> =>
    (await buildText(inner, revision, outer)).text;
  await copyKustomization(kustomization, { copy, revision, build, prefix: '', parents });
  return copy;
}

const sharedText = (key: string, workspace: Workspace, build: () => Promise<string>) =>
  computeOnce(workspace, `kustomize ${key}`, build);

/**
 * The options for running kustomize. The working directory is left unchanged, because version
 * managers choose the program by it.
 */
function optionsOf(variables: NodeJS.ProcessEnv, workspace: Workspace) {
  // With fewer garbage collections, a large build takes a tenth less time for a few more MB.
  const environment = { ...variables, KUBECONFIG: devNull, GOGC: '300' };
  const deadline = AbortSignal.timeout(KUSTOMIZE_MINUTES_MAX * 60_000);
  return { environment, deadline, signal: AbortSignal.any([workspace.signal, deadline]) };
}

async function run(copy: KustomizationCopy, name: string, workspace: Workspace): Promise<string> {
  const cwd = writeFolder(copy.files, workspace);
  for (const program of copy.programs) chmodSync(join(cwd, program), 0o700);
  // Without plugins, the user's environment is withheld, because older versions of kustomize fill
  // the variables of an env file from it.
  const variables = copy.hasPlugins ? workspace.environment : programEnvironment(workspace);
  const options = optionsOf(variables, workspace);
  const args = [...(copy.hasPlugins ? ['--enable-alpha-plugins', '--enable-exec'] : []), cwd];
  const outcome = await (async () =>
    (await runTool(['kustomize', 'build', ...args], options)) ??
    (await runTool(['kubectl', 'kustomize', ...args], options)))().catch((error: unknown) => {
    if (!options.deadline.aborted) throw error;
    throw inputError(`kustomize did not build ${name} within ${KUSTOMIZE_MINUTES_MAX} minutes`);
  });
  if (!outcome) throw inputError(`${name} needs kustomize or kubectl, which is not on the PATH`);
  if (outcome.exitCode === 0) return outcome.stdout;
  const problem = outcome.stderr
    .replaceAll(/^# Warning: .*\n/gm, '')
    .replace(/^error: /i, '')
    .replaceAll(`${cwd}/`, '')
    .replaceAll(cwd, name)
    .replaceAll(
      /(?:copy-\d+-\/)*(copy-\d+-)/g,
      (all, last: string) => copy.origins.get(last) ?? all,
    );
  throw buildError(`kustomize cannot build ${name}: ${problem}`);
}
