// The user of a story, who takes each step with the functions behind Ordinal's commands.
import { nameOf, uidOf, type Json } from '../../../src/core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../src/core/api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import {
  resourcePath,
  type ResourceDefinition,
} from '../../../src/core/api/resource-definition.ts';
import { persistentVolumeClaims, statefulSets } from '../../../src/core/api/resources.ts';
import { OrdinalError } from '../../../src/core/base/errors.ts';
import { isLoss, type Concern } from '../../../src/core/base/pure/concern.ts';
import { concernText } from '../../../src/core/base/pure/warning.ts';
import { createClient } from '../../../src/core/client/create-client.ts';
import type { OpenCluster } from '../../../src/core/client/open-cluster.ts';
import { scaleObject } from '../../../src/core/client/scale-object.ts';
import {
  pause,
  restart,
  resume,
  undo,
  type RolloutTarget,
} from '../../../src/statefulset/rollout/rollout.ts';
import { reviewChange, reviewScaling } from '../../../src/tools/apply/review-change.ts';
import { reviewApply } from '../../../src/tools/apply/review.ts';
import { forecast, type Forecast } from '../../../src/tools/explain/forecast.ts';
import { applyObject } from '../../../src/tools/explain/try-apply.ts';
import { lintObjects } from '../../../src/tools/lint/lint-objects.ts';
import { deletionCausesOf } from '../../../src/tools/owners/plan/deleters.ts';
import { NAMESPACE as namespace } from '../random-set.ts';
import type { ForecastCluster } from './forecast-cluster.ts';
import { manifestOf, type Accident, type Action } from './stories.ts';

const questionOf = (concerns: readonly Concern[] = []) =>
  concerns.filter(isLoss).map(concernText).join();

export interface Announcement {
  readonly forecast: Forecast;
  /** The losses that the command asks about. */
  readonly question: string;
  /** What `lint` says about deleted PVCs from the two manifests alone. */
  readonly ofLint?: string | undefined;
  /** The PVCs that a scale-down deletes according to `audit`. */
  readonly ofAudit?: readonly string[];
}

const NAME = { namespace, name: 'db' };
/** The simulated server has only the paths of resources. */
const DISCOVERY: Record<string, Json> = {
  '/version': { minor: '36' },
  '/apis/apps.ordinal.dev/v1alpha1': {
    resources: [{ kind: 'OrdinalSet', name: 'ordinalsets', namespaced: true }],
  },
};

export class User {
  readonly #cluster: ForecastCluster;
  readonly #open: OpenCluster;
  #applied: AnySet | undefined;

  constructor(cluster: ForecastCluster) {
    this.#cluster = cluster;
    const { transport } = cluster.users.client;
    const request: typeof transport.request = (transportRequest) =>
      Promise.resolve(DISCOVERY[transportRequest.path] ?? transport.request(transportRequest));
    this.#open = { client: createClient({ ...transport, request }), namespace } as OpenCluster;
  }

  get #resource(): ResourceDefinition<AnySet> {
    return this.#applied?.kind === 'OrdinalSet' ? ordinalSets : statefulSets;
  }

  async take(step: Action | Accident, review?: RolloutTarget['review']): Promise<void> {
    const cluster = this.#cluster;
    const { client, clock } = cluster.users;
    switch (step.does) {
      case 'apply': {
        this.#applied = manifestOf(step.settings);
        const path = resourcePath(this.#resource, { namespace });
        await applyObject(this.#applied, { client, path });
        return;
      }
      case 'scale':
        return await scaleObject(client.resource(this.#resource), NAME, step.replicas);
      case 'fail probe': {
        const pod = cluster.pods.find((candidate) => nameOf(candidate) === `db-${step.ordinal}`);
        if (pod) cluster.unready.add(uidOf(pod));
        return;
      }
      case 'fail to leave':
        return void (cluster.failsToLeave = true);
      case 'delete PVC': {
        const name = { namespace, name: `data-db-${step.ordinal}` };
        const api = client.resource(persistentVolumeClaims);
        await api.delete(name).catch(ignoring(isNotFound));
        return;
      }
      default: {
        const { signal } = new AbortController();
        const target = { client, clock, resource: this.#resource, ...NAME, signal, warn() {} };
        await { pause, restart, resume, undo }[step.does](
          { ...target, ...(review && { review }) },
          undefined,
        );
      }
    }
  }

  async start(): Promise<void> {
    const api = this.#open.client.resource(this.#resource);
    const body = { spec: { stopped: false } };
    if (this.#applied?.spec?.stopped) await api.patch(NAME, { type: 'merge', body });
  }

  /** Reviews the change, and then makes it whatever the review says. */
  async change(action: Action): Promise<Announcement | undefined> {
    const { client, clock } = this.#cluster.users;
    if (action.does === 'apply') {
      const announced = await this.#reviewApply(manifestOf(action.settings));
      if (announced) await this.take(action);
      return announced;
    }
    if (action.does === 'scale') {
      const object = await client.resource(this.#resource).get(NAME);
      const change = { object, from: object.spec?.replicas ?? 1, to: action.replicas };
      const { forecasts, concerns } = await reviewScaling(this.#open, [change], { clock });
      const ofAudit = this.#audit(object);
      await this.take(action);
      return forecasts[0] && { forecast: forecasts[0], question: questionOf(concerns), ofAudit };
    }
    let announced: Announcement | undefined;
    const review = async (live: AnySet, wanted: AnySet) => {
      const { forecasts, concerns } = await reviewChange(this.#open, { live, wanted }, { clock });
      announced = forecasts[0] && { forecast: forecasts[0], question: questionOf(concerns) };
    };
    await this.take(action, review).catch((error: unknown) => {
      if (!(error instanceof OrdinalError && error.code === 'ORD_ROLLOUT')) throw error;
    });
    return announced;
  }

  async #reviewApply(manifest: AnySet): Promise<Announcement | undefined> {
    const { client } = this.#open;
    const { clock } = this.#cluster.users;
    const [planned] = await forecast(client, [manifest], { clock, namespace });
    if (!planned || planned.change === 'none') return undefined;
    // `apply` refuses an invalid spec, but kubectl stores it, after `plan` has shown its losses.
    if (planned.change === 'refused')
      return { forecast: planned, question: questionOf(planned.losses) };
    const { concerns } = await reviewApply(this.#open, [manifest], { clock });
    const question = questionOf(concerns);
    const { findings } = lintObjects({ previous: [this.#applied!], current: [manifest] });
    const ofLint = findings.flatMap(({ rule, message }) => (rule === 'pvc-deleted' ? message : []));
    return { forecast: planned, question, ofLint: ofLint.join() };
  }

  #audit(set: AnySet): string[] {
    return [...this.#cluster.history.objects(persistentVolumeClaims).values()]
      .filter((claim) => {
        const held = { claim, set, persistent: undefined, operators: [] };
        return deletionCausesOf(held, () => undefined).events.includes('a scale-down');
      })
      .map(nameOf);
  }
}
