// Writes the status and events of Ingresses, Gateways and routes.
import {
  gatewayClasses,
  gateways,
  grpcRoutes,
  httpRoutes,
  type GatewayClass,
} from '../../../core/api/gateway/gateway-resources.ts';
import type { Ingress } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { uidOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { ingresses } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import type { AttachedRoute, GatewayPlan } from './plan/plan-gateways.ts';
import type { IngressPlan } from './plan/plan-ingress.ts';
import {
  classStatus,
  gatewayStatus,
  ingressStatus,
  parentStatuses,
  hostUrlsText,
  type ListenerState,
} from './plan/plan-status.ts';
import type { RoutingProblem } from './plan/routing-lookups.ts';

export interface ServedRoutes {
  readonly ingresses: readonly IngressPlan[];
  /** Ingresses of other classes. */
  readonly foreign: readonly Ingress[];
  readonly classes: readonly GatewayClass[];
  readonly gateways: readonly GatewayPlan[];
  readonly routes: readonly AttachedRoute[];
}

const SERVING = 'Serving';

export class StatusWriter {
  readonly #client: Client;
  readonly #recorder: EventRecorder;
  /** The event messages that were already emitted and still apply, by UID. */
  #told = new Map<string, readonly string[]>();
  /**
   * The status written to each Ingress, by UID, so that it can be cleared if the Ingress changes
   * class.
   */
  #written = new Map<string, Ingress['status']>();

  constructor(client: Client, recorder: EventRecorder) {
    this.#client = client;
    this.#recorder = recorder;
  }

  /** Attempts all writes, then throws the first error. */
  async write(served: ServedRoutes, opened: ListenerState): Promise<void> {
    const toldBefore = this.#told;
    const writtenBefore = this.#written;
    this.#told = new Map();
    this.#written = new Map();
    const left = served.foreign.filter(
      (ingress) =>
        writtenBefore.has(uidOf(ingress)) &&
        jsonEqual(ingress.status, writtenBefore.get(uidOf(ingress))),
    );
    const results = await Promise.allSettled([
      ...left.map((ingress) => {
        this.#written.set(uidOf(ingress), ingress.status);
        return this.#put(ingresses, ingress, { loadBalancer: {} });
      }),
      ...served.ingresses.map((plan) => {
        const { ingress, site, problems } = plan;
        const status = ingressStatus(plan, opened);
        const hosts = site.rules.map(({ hostname }) => hostname);
        const where = { reason: SERVING, message: `at ${hostUrlsText(hosts, opened.ports)}` };
        this.#tell(ingress, [where, ...problems], toldBefore);
        this.#written.set(uidOf(ingress), status);
        return this.#put(ingresses, ingress, status);
      }),
      ...served.classes.map((gatewayClass) =>
        this.#put(gatewayClasses, gatewayClass, classStatus(gatewayClass, opened.now)),
      ),
      ...served.gateways.map((plan) => {
        const status = gatewayStatus(plan, opened);
        const {
          status: holds,
          reason = '',
          message = '',
        } = findCondition(status.conditions, 'Programmed') ?? {};
        this.#tell(
          plan.gateway,
          [{ reason: holds === 'True' ? SERVING : reason, message }],
          toldBefore,
        );
        return this.#put(gateways, plan.gateway, status);
      }),
      ...served.routes.map(async (attached) => {
        const { route } = attached;
        const parents = parentStatuses(attached, opened.now);
        if (parents.length === 0 && !route.status) return;
        await this.#put(route.kind === grpcRoutes.kind ? grpcRoutes : httpRoutes, route, {
          parents,
        });
      }),
    ]);
    const failed = results.find((result) => result.status === 'rejected');
    if (failed) throw failed.reason;
  }

  #tell(
    object: KubernetesObject,
    all: readonly RoutingProblem[],
    before: ReadonlyMap<string, readonly string[]>,
  ) {
    for (const problem of all) {
      if (before.get(uidOf(object))?.includes(problem.message)) continue;
      this.#recorder.event(object, problem.reason === SERVING ? 'Normal' : 'Warning', problem);
    }
    this.#told.set(
      uidOf(object),
      all.map(({ message }) => message),
    );
  }

  async #put<T extends KubernetesObject & { readonly status?: unknown }>(
    resource: ResourceDefinition<T>,
    object: T,
    status: T['status'],
  ): Promise<void> {
    if (jsonEqual(object.status, status)) return;
    try {
      await this.#client.resource(resource).updateStatus({ ...object, status });
    } catch (error) {
      // A conflict or deletion is ignored, because that change triggers a new plan anyway.
      if (!isNotFoundOrConflict(error)) throw error;
    }
  }
}
