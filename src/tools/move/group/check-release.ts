// Checks what a release has besides its sets and its group: an operator's data, and objects that
// the target must have or admit.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { apiGroupOf } from '../../../core/api/meta/group-kind.ts';
import { helmReleaseOf } from '../../../core/api/meta/helm-release.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import {
  isAlreadyExists,
  isForbidden,
  isNotFound,
  StatusError,
} from '../../../core/api/meta/status-error.ts';
import { isSet } from '../../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims, pods } from '../../../core/api/resources.ts';
import { commandLine, commandOf, quoted } from '../../../core/base/pure/command.ts';
import { KindFinder, type ServedKind } from '../../../core/client/kind-finder.ts';
import { isHelmRecord, isRenderedBy, revisionOfRecord } from '../../backup/objects/helm-release.ts';
import { renderedRevisionOf } from '../../backup/objects/rendered-objects.ts';
import { withoutClusterFields } from '../../backup/objects/stored-objects.ts';
import { collectionOf } from '../../backup/restore/objects/create-objects.ts';
import { ownerMarksOf } from '../../owners/plan/owner-marks.ts';
import { refusal, type MoveRequest } from '../move-state.ts';
import { commandIn } from '../plan/group/obstacles.ts';
import type { RenderedRelease } from '../plan/group/target-claims.ts';
import { claimsOfPodsOf, isGated } from '../plan/group/workloads.ts';
import { operatedMoveAdvice } from '../plan/operated-recipe.ts';
import { releaseMoveCommand, workloadWordOf } from '../plan/release-parts.ts';
import { readWorkloads } from '../read-workloads.ts';
import { visible, type MoveCluster } from '../site.ts';
import { isRelease, type SubjectContent } from './read-group.ts';

/** The deployed revision, or else the last. It is empty if its record cannot be decoded. */
export function renderedReleaseOf({ objects }: SubjectContent): RenderedRelease {
  const records = objects
    .filter(isHelmRecord)
    .toSorted((a, b) => revisionOfRecord(b) - revisionOfRecord(a));
  const record =
    records.find(({ metadata }) => metadata.labels?.['status'] === 'deployed') ?? records[0];
  return (record && renderedRevisionOf(record)) ?? { objects: [], values: [] };
}

/** Returns warnings, and throws OrdinalError `ORD_MOVE_REFUSED`. */
export async function checkRelease(
  request: MoveRequest,
  content: SubjectContent,
): Promise<string[]> {
  if (!isRelease(request.name)) return remarksOnPart(request, content);
  if (content.objects.length === 0) await refuseUnrecorded(request);
  await refuseOperatedData(request, content);
  const remarks = await checkOutsideObjects(request, renderedReleaseOf(content).objects);
  await tryRest(request.to, content.rest);
  const jobs = content.jobs.map(nameOf).join(', ');
  return jobs ? [...remarks, `a move runs no Job, so these stay behind: ${jobs}`] : remarks;
}

function remarksOnPart({ name, moveOptions = [] }: MoveRequest, { workloads }: SubjectContent) {
  const [deployment] = workloads.filter(helmReleaseOf);
  if (!deployment) return [];
  const whole = quoted(releaseMoveCommand(deployment, [...moveOptions, '--at-once']));
  return [
    `${name.name} belongs to a Helm release, whose other parts and history stay behind; ${whole} takes them along`,
  ];
}

async function refuseUnrecorded({ from, name }: MoveRequest): Promise<void> {
  const others = (await readWorkloads(from, name.namespace)).filter(
    (one) => isRenderedBy(one, name.name) && !isSet(one) && !isGated(one),
  );
  if (others.length === 0) return;
  throw refusal(
    `the Helm release ${name.name} is not stored in this namespace, so the move cannot tell what belongs to it besides ${others.map(workloadWordOf).join(', ')}`,
    'move its parts one by one, as sts/NAME and deploy/NAME',
  );
}

/** The operator would start an empty database at the target. */
async function refuseOperatedData({ from, name }: MoveRequest, { rest, objects }: SubjectContent) {
  if (rest.length === 0) return;
  const [claims = [], running = []] = await Promise.all([
    visible(from, persistentVolumeClaims, name.namespace),
    visible(from, pods, name.namespace),
  ]);
  const keepers = [...objects, ...running].filter(
    (one) =>
      controllerOf(one) &&
      (isSet(one) ? one.spec?.volumeClaimTemplates?.length : claimsOfPodsOf(one).length),
  );
  const hasData = (claim: PersistentVolumeClaim) => claim.status?.phase !== 'Pending';
  for (const keeper of [...claims.filter(hasData), ...keepers]) {
    const marks = ownerMarksOf(keeper).filter(({ tool }) => tool === 'operator');
    const owner = rest.find((one) =>
      marks.some((mark) => mark.kind === one.kind && mark.name === nameOf(one)),
    );
    if (!owner) continue;
    throw refusal(
      `the Helm release ${name.name} has the ${owner.kind} ${nameOf(owner)}, whose operator keeps data with ${keeper.kind} ${nameOf(keeper)}; a move cannot stop its pods`,
      `${operatedMoveAdvice(owner.kind, apiGroupOf(owner))}. Move the other parts as sts/NAME and deploy/NAME`,
    );
  }
}

/** Undefined if the user may not read it. */
async function exists({ client }: MoveCluster, object: KubernetesObject, kind: ServedKind) {
  const path = `${collectionOf(object, kind)}/${encodeURIComponent(nameOf(object))}`;
  try {
    return !!(await client.transport.request({ method: 'GET', path }));
  } catch (error) {
    if (!isNotFound(error) && !isForbidden(error)) throw error;
    return isNotFound(error) ? false : undefined;
  }
}

/** A move writes only to its namespace. */
async function checkOutsideObjects(request: MoveRequest, rendered: readonly KubernetesObject[]) {
  const { from, to, name } = request;
  const [here, there] = [new KindFinder(from.client), new KindFinder(to.client)];
  const missing: KubernetesObject[] = [];
  const unknown: string[] = [];
  const elsewhere: string[] = [];
  for (const one of rendered.filter(({ apiVersion, kind }) => apiVersion && kind)) {
    const kind = await here.find(one);
    if (!kind || (one.kind === 'Namespace' && nameOf(one) === name.namespace)) continue;
    const title = `${one.kind} ${nameOf(one)}`;
    if (kind.namespaced) {
      if ((namespaceOf(one) || name.namespace) !== name.namespace)
        elsewhere.push(`${title} in ${namespaceOf(one)}`);
      continue;
    }
    const object = { ...one, metadata: { name: nameOf(one) } };
    const served = await there.find(object);
    const isThere = served ? await exists(to, object, served) : false;
    if (isThere === undefined) unknown.push(title);
    else if (!isThere && (await exists(from, object, kind)) !== false) missing.push(object);
  }
  if (missing.length > 0) throw missingObjectsError(request, missing);
  return [
    unknown.length > 0 &&
      `you may not read whether ${to.name} has ${unknown.join(', ')}, which a move does not create`,
    elsewhere.length > 0 &&
      `the objects of the release in other namespaces are not moved: ${elsewhere.join(', ')}`,
  ].filter((remark) => typeof remark === 'string');
}

function missingObjectsError(
  { from, to, name }: MoveRequest,
  missing: readonly KubernetesObject[],
) {
  const kubectl = (site: MoveCluster, ...args: string[]) =>
    commandLine(commandIn(site, commandOf('kubectl', ...args)));
  const lines = missing.map((object) => {
    const type = [object.kind.toLowerCase(), apiGroupOf(object)].filter(Boolean).join('.');
    const binding = object.kind === 'PersistentVolume' && { spec: { claimRef: null } };
    const patch = JSON.stringify({ metadata: { uid: null, resourceVersion: null }, ...binding });
    const steps = [
      kubectl(from, 'get', `${type}/${nameOf(object)}`, '-o', 'json'),
      kubectl(from, 'patch', '--local', '-f', '-', '--type', 'merge', '-p', patch, '-o', 'json'),
      // With any other field manager, Helm's next server-side apply would report a conflict.
      kubectl(to, 'apply', '--server-side', '--field-manager', 'helm', '-f', '-'),
    ];
    return `\n  ${steps.join(' | ')}`;
  });
  const titles = missing.map((object) => `${object.kind} ${nameOf(object)}`).join(', ');
  return refusal(
    `${to.name} lacks cluster-scoped objects of the Helm release ${name.name}, which a move does not create: ${titles}`,
    `let an administrator copy them, and run the move again:${lines.join('')}\n`,
  );
}

/** They are created after the decision, when it is too late to refuse. */
async function tryRest(site: MoveCluster, rest: readonly KubernetesObject[]): Promise<void> {
  const kinds = new KindFinder(site.client);
  for (const object of rest) {
    const title = `${object.kind} ${nameOf(object)}`;
    const kind = await kinds.find(object);
    if (!kind) {
      const message = `${site.name} does not serve ${object.kind} of ${object.apiVersion}, so it cannot get the ${title}`;
      throw refusal(
        message,
        'install its CustomResourceDefinition there, or turn it off in the values of the release',
      );
    }
    if (await exists(site, object, kind)) continue;
    const { metadata: all, ...plain } = withoutClusterFields(object);
    const { uid: _uid, ownerReferences: _owners, ...metadata } = all;
    const trial = {
      path: collectionOf(object, kind),
      query: { dryRun: 'All', fieldValidation: 'Strict' },
      body: { ...plain, metadata },
    };
    await site.client.transport.request({ method: 'POST', ...trial }).catch((error: unknown) => {
      // A namespace that does not exist yet has no policies, and the move brings ServiceAccounts.
      if (isNotFound(error) || isAlreadyExists(error)) return;
      if (!(error instanceof StatusError) || error.code >= 500 || error.code === 429) throw error;
      if (/serviceaccount ".*" not found/.test(error.message)) return;
      throw refusal(
        `${site.name} would refuse the ${title}: ${error.message}`,
        'create it there yourself, in a form that is accepted',
      );
    });
  }
}
