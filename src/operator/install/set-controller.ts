// Defines the controller of StatefulSets and OrdinalSets as an operator. As for any other operator,
// its program, manifests and chart are derived from this definition.
import { DEFAULT_VERSION, type EmulatedVersion } from '../../core/api/emulated-version.ts';
import { ordinalSetDefinition } from '../../core/api/ordinal/ordinalset-definition.ts';
import { assertDefined } from '../../core/base/pure/assert.ts';
import { inSequence, type Runnable } from '../../core/base/runnable.ts';
import { connectByHttp, followLinks } from '../../core/client/linked-clusters.ts';
import { runInPodViaApi } from '../../core/workload/run-hook.ts';
import { dividedSetsOverLinks } from '../../statefulset/controller/divided/over-links.ts';
import { plannerOptions } from '../../statefulset/controller/engine-options.ts';
import { ordinalSetKind } from '../../statefulset/controller/set-kind.ts';
import {
  createStatefulSetController,
  type StatefulSetControllerOptions,
} from '../../statefulset/controller/statefulset-controller.ts';
import { defineOperator, type OperatorDefinition } from '../framework/define-operator.ts';
import type { OperatorContext } from '../framework/reconcile-context.ts';
import { PERMISSIONS, type SetKindName } from './permissions.ts';

export const CONTROLLER_NAME = 'ordinal-controller';

export interface SetControllerSettings {
  readonly kinds: readonly SetKindName[];
  readonly workers?: number;
  readonly guardImage?: string;
  readonly copyImage?: string;
  readonly featureGates?: Readonly<Record<string, boolean>>;
  readonly emulatedVersion?: EmulatedVersion;
  /** The environment variables that configure the proxies for reaching linked clusters. */
  readonly environment?: NodeJS.ProcessEnv;
}

/**
 * The interval between updates of the replica counts in a set's status. While pods are created and
 * deleted, such updates are half of all requests. They are sent less often than in the embedded
 * cluster, because a request over the network costs more.
 */
const STATUS_PERIOD_MS = 500;

export function defineSetOperator(settings: SetControllerSettings): OperatorDefinition {
  const create = { statefulset: forStatefulSets, ordinalset: forOrdinalSets };
  return defineOperator({
    name: CONTROLLER_NAME,
    definitions: settings.kinds.includes('ordinalset') ? [ordinalSetDefinition()] : [],
    controllers: settings.kinds.map((kind) =>
      Object.assign((context: OperatorContext) => create[kind](context, settings), {
        rights: PERMISSIONS[kind],
      }),
    ),
  });
}

function forStatefulSets(context: OperatorContext, settings: SetControllerSettings): Runnable {
  return createStatefulSetController(context, controllerOptions(settings));
}

function forOrdinalSets(context: OperatorContext, settings: SetControllerSettings): Runnable {
  const connect = connectByHttp({ ...context, environment: settings.environment ?? {} });
  const links = followLinks(context.informers, (link) => {
    const direct = connect(link);
    return { ...direct, ...context.whileLeading?.(direct) };
  });
  const runInPod = runInPodViaApi(
    assertDefined(context.connection, 'the connection to the API server'),
  );
  const options = {
    ...controllerOptions(settings),
    loadDivided: dividedSetsOverLinks(links, { writesNames: true }),
    expectedDefinition: ordinalSetDefinition(),
  };
  const kind = ordinalSetKind(gatesOf(settings), runInPod);
  return inSequence([links, createStatefulSetController(context, options, kind)]);
}

function controllerOptions(settings: SetControllerSettings): StatefulSetControllerOptions {
  const { kinds, workers, guardImage, copyImage } = settings;
  return {
    ...plannerOptions(gatesOf(settings)),
    ...(workers !== undefined && { workers }),
    guard: guardImage === undefined ? undefined : { image: guardImage },
    copyImage,
    // The StatefulSet controller sees every orphan, as that of Kubernetes does.
    cacheScope: kinds.includes('statefulset') ? 'trimmed' : 'ordinalsets',
    statusPeriodMs: STATUS_PERIOD_MS,
  };
}

function gatesOf({ featureGates = {}, emulatedVersion = DEFAULT_VERSION }: SetControllerSettings) {
  return { featureGates: new Map(Object.entries(featureGates)), emulatedVersion };
}
