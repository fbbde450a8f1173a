// The permissions that an action needs. The API server is asked whether the user has them.
import type { ResourceAttributes } from '../../../core/api/generated/types.ts';
import { parseOneObject } from '../../../core/api/meta/object-arguments.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  persistentVolumeClaims,
  pods,
  selfSubjectAccessReviews,
} from '../../../core/api/resources.ts';
import { volumeSnapshots } from '../../../core/api/snapshot/snapshot-resources.ts';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { namesResource } from '../../../core/client/object-words.ts';
import type { Command } from '../../explain/plan/command.ts';
import type { DashboardAction } from '../action-protocol.ts';

export type RequiredPermission = ResourceAttributes;

/**
 * `own` is the resource of the action's target. Permissions for manifests are checked by the
 * server's dry run.
 */
export function requiredPermissions(
  { type, target }: DashboardAction,
  own: ResourceDefinition | undefined,
): RequiredPermission[] {
  const { namespace, name } = target;
  const on = (
    { group, resource }: ResourceDefinition,
    verb: string,
    more: RequiredPermission = {},
  ): RequiredPermission => ({
    verb,
    group,
    resource,
    namespace,
    ...more,
  });
  const itself = (verb: string, more: RequiredPermission = {}) =>
    own ? [on(own, verb, { name, ...more })] : [];
  const volumePod = [on(pods, 'create'), on(pods, 'create', { subresource: 'exec' })];
  switch (type) {
    case 'scale':
      return itself('patch', { subresource: 'scale' });
    case 'replace':
    case 'discard':
      return itself('delete');
    case 'renew':
      return [...itself('delete'), on(persistentVolumeClaims, 'delete')];
    case 'snapshot':
      return [on(volumeSnapshots, 'create')];
    case 'restoreSnapshot':
      return [on(persistentVolumeClaims, 'create')];
    case 'backup':
    case 'restoreInPlace':
    case 'undoRestore':
      return volumePod;
    case 'restore':
      return [...volumePod, ...(own ? [on(own, 'create')] : [])];
    case 'shell':
      return itself('create', { subresource: 'exec' });
    case 'forward':
      return [on(pods, 'create', { subresource: 'portforward' })];
    case 'logs':
      return [on(pods, 'get', { subresource: 'log' })];
    case 'restoreMissing':
    case 'apply':
    case 'advice':
      return [];
    default:
      return itself('patch');
  }
}

const ADVISED: Readonly<Record<string, DashboardAction['type']>> = {
  delete: 'discard',
  scale: 'scale',
  logs: 'logs',
  patch: 'edit',
  expand: 'grow',
  rollout: 'undo',
  heal: 'mend',
};

/** The permissions for a suggested command of the form `VERB KIND/NAME -n NAMESPACE`. */
export function permissionsForAdvice(
  { args }: Command,
  resources: readonly ResourceDefinition[],
): RequiredPermission[] {
  const type = ADVISED[args[0] ?? ''];
  const { type: word = '', name = '' } = args.map((arg) => parseOneObject(arg)).find(Boolean) ?? {};
  const resource = resources.find((definition) => namesResource(definition, word));
  const namespace = args.includes('-n') ? (args[args.indexOf('-n') + 1] ?? '') : '';
  if (!type || !resource) return [];
  return requiredPermissions({ type, target: { kind: resource.kind, namespace, name } }, resource);
}

const REMEMBERED_MS = 30_000;

export class PermissionChecker {
  readonly #answers = new Map<string, Promise<string | undefined>>();
  readonly #tools: { client: Client; clock: Clock };
  #sinceMs = 0;

  constructor(tools: { client: Client; clock: Clock }) {
    this.#tools = tools;
  }

  /** Describes the first missing permission, if any. */
  async refusal(needs: readonly RequiredPermission[]): Promise<string | undefined> {
    const nowMs = monotonicMs(this.#tools.clock);
    if (nowMs - this.#sinceMs > REMEMBERED_MS) {
      this.#answers.clear();
      this.#sinceMs = nowMs;
    }
    const answers = needs.map((need) => {
      const key = JSON.stringify(need);
      const answer = this.#answers.get(key) ?? this.#ask(need);
      this.#answers.set(key, answer);
      return answer;
    });
    return (await Promise.all(answers)).find((answer) => answer !== undefined);
  }

  async #ask(need: RequiredPermission): Promise<string | undefined> {
    const review = await this.#tools.client
      .resource(selfSubjectAccessReviews)
      .create({
        apiVersion: 'authorization.k8s.io/v1',
        kind: 'SelfSubjectAccessReview',
        metadata: {},
        spec: { resourceAttributes: need },
      })
      // If the access review fails, the command itself reports any refusal.
      .catch(() => undefined);
    if (!review || review.status?.allowed) return undefined;
    const { verb, resource, subresource, namespace } = need;
    const what = subresource ? `${resource}/${subresource}` : resource;
    return `You have no permission to ${verb} ${what}${namespace ? ` in ${namespace}` : ''}.`;
  }
}
