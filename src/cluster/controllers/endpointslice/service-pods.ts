// Services and the pods they select, from the informers: shared by both controllers of this folder.
import type { Pod, Service } from '../../../core/api/generated/types.ts';
import { jsonEqual, semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import { keyOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { pods, services } from '../../../core/api/resources.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import type {
  Controller,
  ControllerContext,
  Watch,
} from '../../../core/client/controller-context.ts';
import type { Informer, InformerFactory } from '../../../core/client/informer.ts';
import { parsedLabels } from '../../../core/workload/plan/selector.ts';
import { WriteThrottle } from '../../../core/workload/write-throttle.ts';
import { endpointFingerprint } from './plan/service-endpoints.ts';

export interface ServicePods {
  readonly services: Informer<Service>;
  readonly pods: Informer<Pod>;
  /** The pods that the Service selects. The result is valid only while `watch` is running. */
  selected(service: Service): Pod[];
  /** Enqueues every Service that an event may affect. */
  readonly watch: Watch;
  /**
   * Enqueues the Service with the key `namespace/name`. After a recent write (`written`), it is
   * enqueued with a short delay, to batch changes.
   */
  wake(queue: Pick<Controller, 'enqueueAfter'>, key: string): void;
  /** Records a write of the Service's endpoints, for throttling. */
  written(key: string): void;
}

/** The endpoints of a Service without a selector are managed by the user. */
export function hasSelector(service: Service): boolean {
  return (
    service.spec?.type !== 'ExternalName' && Object.keys(service.spec?.selector ?? {}).length > 0
  );
}

const BY_SELECTOR = 'selector';
/**
 * SS-916: a sync costs more the more pods a Service has, so its batching period grows with them.
 */
const PERIOD_MS_PER_POD = 2;
const PERIOD_MS_MIN = 50;

const pairText = ([label, value]: readonly [string, string]) => `${label}=${value}`;

/** Indexing a Service by one selector label is enough to find it from a pod's labels. */
function firstPair({ spec }: Service): string[] {
  return Object.entries(spec?.selector ?? {})
    .slice(0, 1)
    .map(pairText);
}

function selects(service: Service, pod: Pod): boolean {
  const selector = hasSelector(service) ? parsedLabels(service.spec?.selector) : undefined;
  const isNear = namespaceOf(service) === namespaceOf(pod);
  return isNear && selector !== undefined && matches(selector, pod.metadata.labels);
}

/** Finds the Services that select a pod. */
function findSelecting(informer: Informer<Service>): (pod: Pod) => Service[] {
  informer.addIndex(BY_SELECTOR, firstPair);
  return (pod) =>
    Object.entries(pod.metadata.labels ?? {})
      .flatMap((pair) => informer.lister.byIndex(BY_SELECTOR, pairText(pair)))
      .filter((service) => selects(service, pod));
}

/** An added pod has no `previous`, and a deleted one no `pod`. */
interface PodChange {
  readonly previous?: Pod;
  readonly pod?: Pod;
}

/**
 * Called when a Service is added or updated (`service`), is deleted (`gone`), or its pods change
 * (`pods`).
 */
type Listener = (key: string, news: 'service' | 'gone' | 'pods') => void;

/** An index of the pods that each Service selects, maintained from informer events. */
class Selection {
  readonly services: Informer<Service>;
  readonly pods: Informer<Pod>;
  /** Maps each Service's key to the pods that it selects, keyed by pod key. */
  readonly #byService = new Map<string, Map<string, Pod>>();
  readonly #selecting: (pod: Pod) => Service[];
  readonly #listeners = new Set<Listener>();
  #stops: readonly (() => void)[] = [];

  constructor(informers: InformerFactory) {
    this.services = informers.informer(services);
    this.pods = informers.informer(pods);
    this.#selecting = findSelecting(this.services);
  }

  podsOf(key: string): ReadonlyMap<string, Pod> | undefined {
    return this.#byService.get(key);
  }

  /**
   * Adds a listener. The first listener starts the index, and is called for each Service as it is
   * indexed. A later listener is called at once for the Services that are already indexed.
   */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    if (this.#listeners.size === 1) this.#stops = this.#follow();
    else for (const key of this.#byService.keys()) listener(key, 'service');
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size > 0) return;
      for (const stop of this.#stops) stop();
      this.#byService.clear();
    };
  }

  #follow(): (() => void)[] {
    return [
      this.services.addEventHandler({
        add: (service) => this.#onService(service),
        update: (previous, service) =>
          this.#onService(service, jsonEqual(previous.spec, service.spec)),
        delete: (service) => {
          this.#byService.delete(keyOf(service));
          this.#tell(keyOf(service), 'gone');
        },
      }),
      this.pods.addEventHandler({
        add: (pod) => this.#onPod({ pod }),
        update: (previous, pod) => this.#onPod({ previous, pod }),
        delete: (previous) => this.#onPod({ previous }),
      }),
    ];
  }

  #tell(key: string, news: Parameters<Listener>[1]): void {
    for (const listener of this.#listeners) listener(key, news);
  }

  #onService(service: Service, selectsTheSame = false): void {
    if (!selectsTheSame) {
      // Filter cheaply by one label first, which excludes nearly all other pods.
      const [label = '', value] = Object.entries(service.spec?.selector ?? {})[0] ?? [];
      const found = this.pods.lister
        .list(namespaceOf(service))
        .filter((pod) => pod.metadata.labels?.[label] === value && selects(service, pod));
      this.#byService.set(keyOf(service), new Map(found.map((pod) => [keyOf(pod), pod])));
    }
    this.#tell(keyOf(service), 'service');
  }

  /**
   * Updates the index, and notifies listeners only if the pod's labels or endpoint state have
   * changed, which most updates do not affect.
   */
  #onPod({ previous, pod }: PodChange): void {
    const hasMoved =
      previous && pod && !semanticEqual(previous.metadata.labels, pod.metadata.labels);
    const left = previous && (hasMoved || !pod) ? this.#put(previous, false) : [];
    const entered = pod ? this.#put(pod, true) : [];
    if (!hasMoved && endpointFingerprint(previous) === endpointFingerprint(pod)) return;
    for (const key of [...left, ...entered]) this.#tell(key, 'pods');
  }

  /**
   * Adds the pod to the index or removes it, and returns the keys of the Services that select the
   * pod.
   */
  #put(pod: Pod, isThere: boolean): string[] {
    const keys = this.#selecting(pod).map(keyOf);
    for (const key of keys) {
      if (isThere) this.#byService.get(key)?.set(keyOf(pod), pod);
      else this.#byService.get(key)?.delete(keyOf(pod));
    }
    return keys;
  }
}

/** Shared by all controllers of one informer factory. */
const selections = new WeakMap<InformerFactory, Selection>();

function selectionOf(informers: InformerFactory): Selection {
  const selection = selections.get(informers) ?? new Selection(informers);
  selections.set(informers, selection);
  return selection;
}

/** `periodMsMax` is the longest delay for batching pod changes. */
export function createServicePods(
  { informers, clock }: Pick<ControllerContext, 'informers' | 'clock'>,
  { periodMsMax }: { periodMsMax: number },
): ServicePods {
  const selection = selectionOf(informers);
  const pace = new WriteThrottle((key) => {
    const { size = 0 } = selection.podsOf(key) ?? {};
    return Math.min(Math.max(size * PERIOD_MS_PER_POD, PERIOD_MS_MIN), periodMsMax);
  });
  const wake: ServicePods['wake'] = (queue, key) =>
    queue.enqueueAfter(key, pace.waitMs(key, monotonicMs(clock)));
  return {
    services: selection.services,
    pods: selection.pods,
    wake,
    written: (key) => pace.written(key, monotonicMs(clock)),
    selected: (service) => [...(selection.podsOf(keyOf(service))?.values() ?? [])],
    watch: {
      informer: selection.services,
      subscribe: (queue) =>
        selection.listen((key, news) => {
          if (news === 'pods') return wake(queue, key);
          if (news === 'gone') pace.forget(key);
          queue.enqueueAfter(key, 0);
        }),
    },
  };
}
