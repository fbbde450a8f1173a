// The garbage collector's event handlers. plan/ decides, and collect-object.ts acts.
import { isEstablished, namesOfDefinition } from '../../../core/api/apiextensions/custom-kind.ts';
import type {
  OwnerReference,
  CustomResourceDefinition,
} from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { customResourceDefinitions } from '../../../core/api/other-resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type {
  ControllerContext,
  AggregatedApiResources,
} from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import type { Informer } from '../../../core/client/informer.ts';
import { collectObject, waitsForCollector, type CollectContext } from './collect-object.ts';
import { createLiveInformers, type LiveInformers } from './live-informers.ts';
import { OwnerGraph, nodeKey, type GraphNode } from './owner-graph.ts';
import { followRemoteTypes } from './remote-informers.ts';

const WORKERS = 20;
/** The recheck delay, by which stale caches have usually caught up. */
const POLL_MS = 5_000;

export function createGarbageCollector(
  context: ControllerContext,
  { remoteTypes }: { readonly remoteTypes: AggregatedApiResources },
): Runnable {
  const { client, informers, clock, random, logger, metrics } = context;
  const graph = new OwnerGraph(informers);
  const component = 'garbage-collector-controller';
  const recorder = createEventRecorder({ client, clock, random, logger, component });
  const enqueue = (node: GraphNode) => controller.enqueue(nodeKey(node));
  const collect: CollectContext = {
    client,
    graph,
    enqueue,
    onUnseenOwner: (node) => controller.enqueueAfter(nodeKey(node), POLL_MS),
    onForeignOwner: ({ object }, reference) =>
      recorder.event(object, 'Warning', {
        reason: 'OwnerRefInvalidNamespace',
        message: foreignOwnerMessage(object, reference),
      }),
  };
  const controller = createController({
    name: 'garbage-collector',
    informers: [...graph.informers.values()],
    workers: WORKERS,
    clock,
    logger,
    metrics,
    async reconcile(key) {
      const node = graph.find(key);
      if (node) await collectObject(node, collect);
    },
  });
  const unsubscribe = [...graph.informers.values()].map((informer) =>
    subscribe(informer, graph, enqueue),
  );
  /**
   * Once a new kind's informer has synced, rechecks the objects that have an owner of that kind,
   * which could not be resolved before.
   */
  const judgeDependents = async (informer: Informer<KubernetesObject>) => {
    await informer.synced();
    for (const node of graph.dependentsOfKind(informer.resource)) enqueue(node);
  };
  const liveInformers = () =>
    createLiveInformers(context, graph, (informer) => {
      void judgeDependents(informer);
      return subscribe(informer, graph, enqueue);
    });
  const others = [
    followDefinitions(context, liveInformers()),
    followRemoteTypes(context, remoteTypes, liveInformers()),
  ];
  return {
    async start() {
      await recorder.start();
      await controller.start();
      for (const other of others) await other.start();
    },
    async stop() {
      for (const stop of unsubscribe) stop();
      for (const other of others) await other.stop();
      await controller.stop();
      await recorder.stop();
    },
  };
}

function foreignOwnerMessage(object: KubernetesObject, reference: OwnerReference): string {
  const { apiVersion, kind, name, uid } = reference;
  const namespace = namespaceOf(object);
  const coordinates = `${apiVersion}/${kind}, namespace: ${namespace}, name: ${name}, uid: ${uid}`;
  return `ownerRef [${coordinates}] does not exist in namespace "${namespace}"`;
}

function subscribe(
  informer: Informer<KubernetesObject>,
  graph: OwnerGraph,
  enqueue: (node: GraphNode) => void,
): () => void {
  const { resource } = informer;
  const references = (object: KubernetesObject) => object.metadata.ownerReferences ?? [];
  /** Enqueues the object's terminating owners, which may be waiting for its deletion. */
  const enqueueOwners = (object: KubernetesObject) => {
    for (const { uid } of references(object)) {
      for (const owner of graph.withUid(uid)) if (isTerminating(owner.object)) enqueue(owner);
    }
  };
  return informer.addEventHandler({
    add(object) {
      if (references(object).length > 0 || waitsForCollector(object)) enqueue({ resource, object });
    },
    update(previous, object) {
      const changed = !jsonEqual(references(previous), references(object));
      if (changed) enqueueOwners(previous);
      if (changed || waitsForCollector(object)) enqueue({ resource, object });
    },
    delete(object) {
      for (const dependent of graph.dependentsOf(uidOf(object))) enqueue(dependent);
      enqueueOwners(object);
    },
  });
}

/** Starts and stops informers as CRDs are created and deleted. */
function followDefinitions(context: ControllerContext, live: LiveInformers): Runnable {
  const follow = (definition: CustomResourceDefinition) =>
    live.follow(nameOf(definition), isEstablished(definition) ? namesOfDefinition(definition) : []);
  let unsubscribe = () => {};
  return {
    async start() {
      const definitions = context.informers.informer(customResourceDefinitions);
      unsubscribe = definitions.addEventHandler({
        add: follow,
        update: (_previous, definition) => follow(definition),
        delete: (definition) => live.follow(nameOf(definition), []),
      });
    },
    async stop() {
      unsubscribe();
      await live.stop();
    },
  };
}
