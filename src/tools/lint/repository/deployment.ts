// Builds the application trees of a revision. Only applications that may lead to others are
// rendered for it.
import { availableParallelism } from 'node:os';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { mapInLanes } from '../../../core/base/all-or-first-error.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { buildError, inputError } from '../render/application-source.ts';
import { declaredFields, unreadableApplication, type Application } from './application.ts';
import { cached, jsonText, once } from './fields.ts';
import {
  ancestorsOf,
  hasFailed,
  objectsOf,
  type ApplicationTree,
  type ApplicationNode,
  type ApplicationRoot,
} from './node.ts';
import type { Revision } from './revision.ts';
import { scopeOf } from './scope.ts';
import { declaresByTemplates, isDeclaration, sourceOf, sourcesIn } from './sources/declarations.ts';

/** The maximum depth of an application tree. Real trees are three or four deep. */
const DEPTH_MAX = 16;
/**
 * The maximum number of applications below one root. The largest installations have a few thousand.
 */
const APPLICATIONS_MAX = 50_000;
/**
 * Limits the applications that a chart of Applications declares by using itself. A second level is
 * legitimate, but more levels multiply quickly.
 */
const SELF_DECLARED_MAX = 100;
/**
 * The maximum number of parallel renders, because each run of Helm takes up to 200 MB for a large
 * chart.
 */
const PARALLEL_MAX = 8;

export const inParallel = <T, R>(items: readonly T[], work: (item: T) => Promise<R>) =>
  mapInLanes(items, Math.min(availableParallelism(), PARALLEL_MAX), work);

/**
 * Converts an error into the failure of one application, so that the other applications are still
 * examined.
 */
export function asFailure(error: unknown, { workspace }: Revision): OrdinalError {
  workspace.signal.throwIfAborted();
  if (error instanceof OrdinalError) return error;
  // Nobody has validated the manifests, so a field may have any type.
  return inputError(`its manifests cannot be read: ${String(error)}`);
}

type Position = Pick<ApplicationNode, 'root' | 'parent'>;

export function addNode(application: Application, position: Position, deployment: ApplicationTree) {
  const { root, parent } = position;
  const plain = `${parent?.destination ?? ''} ${application.key}`;
  const twin = root.nodes.get(plain);
  const isSame = (applicationNode: ApplicationNode) =>
    ancestorsOf(position).includes(applicationNode) ||
    jsonText(applicationNode.application.declaration) === jsonText(application.declaration);
  if (twin && isSame(twin)) return undefined;
  const key = twin ? `${plain} in ${parent?.key} ${application.inputs[0]}` : plain;
  if (root.nodes.has(key)) return undefined;
  const rendered = once(() =>
    Promise.resolve()
      .then(application.render)
      .catch((error: unknown) => asFailure(error, deployment.revision)),
  );
  const render = async () => (node.result ??= await rendered());
  const destination = application.destination ?? parent?.destination ?? '';
  const isBranch = mayDeclareApplications(application, deployment.revision);
  const node: ApplicationNode = {
    application,
    key,
    root,
    parent,
    twin,
    destination,
    isBranch,
    render,
  };
  root.nodes.set(key, node);
  const { tree } = deployment.revision;
  for (const file of [...application.inputs, ...(application.reads ?? [])]) {
    const real = tree.realPath(file) ?? tree.submoduleOf(file) ?? file;
    cached(deployment.readers, real, () => []).push(node);
  }
  return node;
}

export async function applicationsOf(
  declaration: KubernetesObject,
  position: Position,
  deployment: ApplicationTree,
): Promise<Application[]> {
  const source = sourceOf(declaration);
  if (!source) return [];
  try {
    if (ancestorsOf(position).length > DEPTH_MAX) throw buildError('it is nested too deeply');
    return await source.applications(declaration, scopeOf(position, deployment));
  } catch (error) {
    const fields = { ...declaredFields(declaration, source.deployer), mayDeclare: true };
    return [unreadableApplication(fields, asFailure(error, deployment.revision))];
  }
}

/** The declarations that are written in a file, without rendering it. */
export const declarationsIn = (file: string, revision: Revision) =>
  (sourcesIn(file, revision).length === 0 ? [] : revision.index.objectsIn(file))
    .filter(isDeclaration)
    .map((object) => {
      const namespace = namespaceOf(object) || (sourceOf(object)?.namespace ?? '');
      return { ...object, metadata: { ...object.metadata, namespace } };
    });

export const mayDeclareApplications = (application: Application, revision: Revision) =>
  !application.isRelease &&
  (application.mayDeclare === true ||
    application.inputs.some((file) =>
      sourcesIn(file, revision).some((source) => source.isBranch),
    ) ||
    declaresByTemplates(application.inputs, revision));

/**
 * Renders the applications and adds their children. Repeats this for the children that may declare
 * further applications.
 */
export async function renderDescendants(
  nodes: readonly ApplicationNode[],
  deployment: ApplicationTree,
): Promise<void> {
  const { revision } = deployment;
  const open = nodes.filter(({ isExpanded }) => !isExpanded);
  if (open.length === 0) return;
  for (const node of open) node.isExpanded = true;
  await inParallel(open, (node) => node.render());
  const children: ApplicationNode[] = [];
  for (const parent of open) {
    const position = { root: parent.root, parent };
    const declarations = hasFailed(parent)
      ? await assumedDeclarations(parent, revision)
      : objectsOf(parent).filter(isDeclaration).map(inItsNamespace);
    for (const declaration of declarations) {
      if (parent.root.nodes.size > APPLICATIONS_MAX) {
        parent.result = inputError(`it leads to more than ${APPLICATIONS_MAX} applications`);
        break;
      }
      for (const application of await applicationsOf(declaration, position, deployment)) {
        children.push(...[addNode(application, position, deployment) ?? []].flat());
      }
    }
  }
  for (const root of new Set(children.map((child) => child.root))) stopGrowth(root);
  await renderDescendants(
    children.filter((child) => child.isBranch && child.root.nodes.get(child.key) === child),
    deployment,
  );
}

/**
 * Stops the recursion of an application that keeps declaring copies of itself. That application
 * fails, and everything that it has declared is dropped.
 */
function stopGrowth({ nodes }: ApplicationRoot): void {
  const below = new Map<ApplicationNode, ApplicationNode[]>();
  for (const node of nodes.values()) {
    for (const ancestor of ancestorsOf(node)) cached(below, ancestor, () => []).push(node);
  }
  for (const [top, all] of below) {
    const [path] = top.application.inputs;
    const isCopy = ({ application }: ApplicationNode) =>
      path !== undefined && application.inputs[0] === path;
    const further = all.filter(
      (node) => isCopy(node) && ancestorsOf(node).filter(isCopy).length > 1,
    );
    if (further.length <= SELF_DECLARED_MAX || !nodes.has(top.key)) continue;
    top.result = inputError(
      `it declares copies of itself, which declare more than ${SELF_DECLARED_MAX} further copies`,
    );
    for (const { key } of all) nodes.delete(key);
  }
}

/**
 * The declarations to assume for a parent that cannot be rendered. They come from a partial render
 * if that works, so that patches are applied, and otherwise from its files.
 */
async function assumedDeclarations(parent: ApplicationNode, revision: Revision) {
  const { application } = parent;
  const written = application.inputs.flatMap((file) => declarationsIn(file, revision));
  if (written.length === 0) return written;
  const own = await application.renderAgain?.({ isPartial: true }).catch(() => undefined);
  parent.ownObjects = own?.objects;
  const rendered = objectsOf(parent).filter(isDeclaration).map(inItsNamespace);
  return rendered.length > 0 ? rendered : written;
}

/**
 * Moves an Argo CD declaration from `default` to Argo CD's namespace. Argo CD reads no Applications
 * in `default`, so the manifest must really be applied elsewhere.
 */
function inItsNamespace(declaration: KubernetesObject): KubernetesObject {
  const source = sourceOf(declaration);
  if (source?.group !== 'argoproj.io' || namespaceOf(declaration) !== 'default') return declaration;
  const metadata = {
    ...declaration.metadata,
    name: nameOf(declaration),
    namespace: source.namespace,
  };
  return { ...declaration, metadata };
}
