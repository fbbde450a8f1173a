// Reads the objects that an expansion concerns.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims, statefulSets } from '../../core/api/resources.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { listPods } from '../../core/client/list-pods.ts';
import { findOwners } from '../owners/find-owners.ts';
import { ownerMarksOf } from '../owners/plan/owner-marks.ts';
import {
  claimsOfTemplate,
  type Expansion,
  type ExpandRequest,
  type Obstacle,
} from './plan/expansion.ts';
import type { Deployers } from './plan/holds.ts';
import { chooseTemplate } from './plan/refusals.ts';

export const refusal = ({ message, action }: Obstacle, cause?: unknown) =>
  new OrdinalError('ORD_EXPAND_REFUSED', message, { action, cause });

export const setApiOf = (client: Client, kind: string) =>
  client.resource<AnySet>(kind === 'OrdinalSet' ? ordinalSets : statefulSets);

export const listClaims = async (client: Client, namespace: string) =>
  (await listAll(client.resource(persistentVolumeClaims), { namespace })).items;

/** Throws StatusError if the target is missing, and OrdinalError `ORD_EXPAND_REFUSED`. */
export async function readExpansion(client: Client, request: ExpandRequest): Promise<Expansion> {
  const { kind, namespace, name, size } = request;
  if (kind === 'PersistentVolumeClaim') {
    const target = await client.resource(persistentVolumeClaims).get({ namespace, name });
    const pods = await listPods(client, namespace);
    return { target, size, template: undefined, claims: [target], pods };
  }
  const set = await setApiOf(client, kind).get({ namespace, name });
  const volume = chooseTemplate(set, request);
  if (typeof volume !== 'string') throw refusal(volume);
  const [all, pods] = await Promise.all([
    listClaims(client, namespace),
    listPods(client, namespace),
  ]);
  const claims = claimsOfTemplate(set, volume, all);
  return { target: set, size, template: { set, name: volume }, claims, pods };
}

/** The deployers and the operator that the object's own marks name, not those of an autoscaler. */
export async function readOwners(
  client: Client,
  object: KubernetesObject,
  { assumeSuspended = false }: Pick<ExpandRequest, 'assumeSuspended'>,
): Promise<{ readonly deployers: Deployers; readonly operator: string | undefined }> {
  const marks = ownerMarksOf(object);
  const isMarked = ({ kind, name }: { kind: string; name: string }) =>
    marks.some((mark) => mark.kind === kind && mark.name === name);
  const all = marks.length > 0 ? await findOwners(client, [object]) : { owners: [], absent: [] };
  const owners = all.owners.filter(isMarked);
  const operator = owners.find(({ role }) => role === 'operator');
  return {
    operator: operator && `${operator.kind} ${operator.name}`,
    deployers: {
      found: owners.filter(({ role }) => role === 'deployer'),
      absent: all.absent.filter((mark) => isMarked(mark) && mark.tool !== 'operator'),
      assumeSuspended,
    },
  };
}
