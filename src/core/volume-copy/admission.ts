// Finds a form of the helper pod that the cluster admits, by server-side dry runs.
import type { LimitRange, PodTemplateSpec } from '../api/generated/types.ts';
import type { KubernetesObject } from '../api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isNotFoundOrForbidden,
  StatusError,
} from '../api/meta/status-error.ts';
import { limitRanges, resourceQuotas } from '../api/other-resources.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { pods, serviceAccounts, namespaces } from '../api/resources.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { helperPod, type HelperPodRequest, type HelperSettings } from './plan/helper-pod.ts';
import type { NamespaceLimits } from './plan/helper-resources.ts';
import { seLinuxOptionsOf, userOf, type UserIds } from './plan/member.ts';

export interface HelperAdmissionRequest extends HelperPodRequest {
  readonly namespace: string;
  /** The name of the pod in the dry run. */
  readonly name: string;
  /** The pod runs with this ServiceAccount if it exists, for a cloud's workload identity. */
  readonly account?: string;
  /** Why the Job controller could not create the pod as root, although a dry run had passed. */
  readonly rootRefusal?: Error | undefined;
  /** Called only if root is refused and the API does not show the member's user and group. */
  readonly findUser?: (() => Promise<UserIds | undefined>) | undefined;
  /** Reads the running member's SELinux level. Called only if its spec has none. */
  readonly findLevel?: (() => Promise<string | undefined>) | undefined;
}

/**
 * The user ID of a non-root helper if the member's user is unknown or root. A wrong guess does no
 * harm when reading, because the helper reports the files that it cannot read.
 */
export const NOBODY = 65_534;
/** OpenShift runs a namespace's pods as the first user of this range, such as `20000/10000`. */
const UID_RANGE = 'openshift.io/sa.scc.uid-range';
/**
 * The minimum CPU that GKE Autopilot requires for a pod with anti-affinity. Autopilot does not
 * publish this as a LimitRange.
 */
const ANTI_AFFINITY_MINIMUM: LimitRange = {
  apiVersion: 'v1',
  kind: 'LimitRange',
  metadata: {},
  spec: { limits: [{ type: 'Pod', min: { cpu: '500m' } }] },
};

/**
 * Returns a helper pod that the cluster admits. It tries running as root first, because root can
 * read every file and preserve every owner. Where root is forbidden, the pod runs as the member's
 * user. Throws OrdinalError `ORD_HELPER_POD` with the server's reason.
 */
export async function admitHelper(
  client: Client,
  request: HelperAdmissionRequest,
): Promise<PodTemplateSpec> {
  const needsLevel = request.volumes.length > 0 && !seLinuxOptionsOf(request.member)?.level;
  const [read, seLinuxLevel] = await Promise.all([
    readSettings(client, request),
    needsLevel ? request.findLevel?.() : undefined,
  ]);
  const settings = { ...read, seLinuxLevel };
  const dryRun = async (user: HelperSettings['user'], ...more: LimitRange[]) => {
    const ranges = [...settings.limitRanges, ...more];
    const pod = helperPod(request, { ...settings, limitRanges: ranges, user });
    return { pod, refusal: await podAdmissionRefusal(client, pod, request) };
  };
  const tryAs = async (user: HelperSettings['user']) => {
    const first = await dryRun(user);
    const needsCpu = /cpu.*anti.?affinity|anti.?affinity.*cpu/is.test(first.refusal?.message ?? '');
    return needsCpu ? await dryRun(user, ANTI_AFFINITY_MINIMUM) : first;
  };
  const { pod: asRoot, refusal: rootRefusal = request.rootRefusal } = await tryAs('root');
  if (!rootRefusal) return asRoot;

  const user = await memberUser(client, request);
  const { pod: asMember, refusal } = await tryAs({ ...user, uid: user.uid || NOBODY });
  if (refusal) throw refused(request, refusal);
  const writes = request.volumes.some(({ path, readOnly }) => path !== undefined && !readOnly);
  if (user.uid || !writes) return asMember;
  const action = `set a non-root securityContext.runAsUser in the pod template of ${request.member.name}, so that the helper pod can write files as that user`;
  throw refused(request, rootRefusal, action);
}

async function memberUser(
  client: Client,
  { namespace, member, findUser }: HelperAdmissionRequest,
): Promise<UserIds> {
  const known = userOf(member);
  if (known.uid !== undefined && known.gid !== undefined) return known;
  const found = await findUser?.();
  // Prefer the UID that this namespace assigns over the one that `findUser` found, because a
  // backup's files may belong to the UID of another namespace.
  const uid = known.uid ?? (await assignedUser(client, namespace)) ?? found?.uid;
  return { uid, gid: known.gid ?? (found?.uid === uid ? found?.gid : undefined) };
}

async function assignedUser(client: Client, name: string): Promise<number | undefined> {
  const found = await client
    .resource(namespaces)
    .get({ name })
    .catch(ignoring(isNotFoundOrForbidden));
  return Number.parseInt(found?.metadata.annotations?.[UID_RANGE] ?? '', 10) || undefined;
}

/** Skips the LimitRanges and quotas that the caller may not read. The dry run still checks them. */
export async function readLimits(client: Client, namespace: string): Promise<NamespaceLimits> {
  const list = async <T extends KubernetesObject>(kind: ResourceDefinition<T>) =>
    (await client.resource(kind).list({ namespace }).catch(ignoring(isNotFoundOrForbidden)))
      ?.items ?? [];
  const [ranges, quotas] = await Promise.all([list(limitRanges), list(resourceQuotas)]);
  return { limitRanges: ranges, quotas };
}

async function readSettings(
  client: Client,
  { namespace, member, account: wanted }: HelperAdmissionRequest,
): Promise<Omit<HelperSettings, 'user'>> {
  const name = member.template.spec?.serviceAccountName || 'default';
  const accountNamed = (one: string) =>
    client
      .resource(serviceAccounts)
      .get({ namespace, name: one })
      .catch(ignoring(isNotFoundOrForbidden));
  const [limits, account, own] = await Promise.all([
    readLimits(client, namespace),
    accountNamed(name),
    wanted && accountNamed(wanted),
  ]);
  const pullSecrets = account?.imagePullSecrets ?? member.pod?.spec?.imagePullSecrets ?? [];
  return { ...limits, pullSecrets, ...(own && { serviceAccountName: wanted }) };
}

/** The server's objection to a pod, or undefined if it has none. */
export async function podAdmissionRefusal(
  client: Client,
  { metadata, spec }: PodTemplateSpec,
  { namespace, name }: { namespace: string; name: string },
): Promise<StatusError | undefined> {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, namespace, name }, spec };
  try {
    await client.resource(pods).create(pod, { dryRun: true });
    return undefined;
  } catch (error) {
    // The API server checks for a name conflict after admission, so this error means that the pod
    // was admitted.
    if (isAlreadyExists(error)) return undefined;
    if (!(error instanceof StatusError) || ![400, 403, 422].includes(error.code)) throw error;
    // A user who may create Jobs but not pods learns of a refusal from the events of the Job.
    return /cannot create resource "pods"/.test(error.message) ? undefined : error;
  }
}

function refused({ namespace, member }: HelperAdmissionRequest, cause: Error, action?: string) {
  const message = `namespace ${namespace} refuses the helper pod for ${member.name}: ${cause.message}`;
  return new OrdinalError('ORD_HELPER_POD', message, { cause, ...(action && { action }) });
}
