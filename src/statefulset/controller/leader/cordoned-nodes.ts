// Tracks which nodes are being drained, for sets whose leader hands over before an eviction
// (OS-329). The watch on nodes starts with the first such set. If the controller may not read
// nodes, everything else still works.
import type { Node } from '../../../core/api/generated/types.ts';
import { keyOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { nodes } from '../../../core/api/resources.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createInformerFactory } from '../../../core/client/informer-factory.ts';
import type { Informer, InformerFactory, Lister } from '../../../core/client/informer.ts';
import { isCordoned } from '../plan/leader/drain.ts';
import type { Snapshot } from '../plan/snapshot.ts';

/**
 * How long the first syncs wait for the initial list of nodes. A sync without that list would
 * delete the leader's PDB.
 */
const FIRST_LIST_MS = 2000;

export const hasLeaderHandOver = ({ spec }: AnySet) =>
  Boolean(spec?.leader && spec.hooks?.handOver);

/** The status and the managed fields are most of a Node. */
function withoutStatus<T extends KubernetesObject>(node: T): T {
  return { ...node, metadata: { ...node.metadata, managedFields: undefined }, status: undefined };
}

interface Subscriber {
  readonly sets: Lister<AnySet>;
  readonly enqueueAfter: (key: string, delayMs: number) => void;
}

export class CordonedNodes {
  readonly #context: ControllerContext;
  /**
   * A private informer factory. If watching nodes is forbidden, a shared informer would never sync,
   * and the manager would wait for it forever.
   */
  readonly #informers: InformerFactory;
  readonly #onChange: () => void;
  #started: Promise<void> | undefined;
  /** Set once all nodes have been read. */
  #nodes: Informer<Node> | undefined;

  constructor(context: ControllerContext, { sets, enqueueAfter }: Subscriber) {
    this.#context = context;
    this.#informers = createInformerFactory(context);
    this.#onChange = () => {
      for (const set of sets.list().filter(hasLeaderHandOver)) enqueueAfter(keyOf(set), 0);
    };
  }

  async look(): Promise<Snapshot['isCordoned']> {
    await (this.#started ??= this.#start());
    const lister = this.#nodes?.lister;
    return lister && ((name) => isCordoned(lister.get({ name })));
  }

  stop(): Promise<void> {
    return this.#informers.stop();
  }

  async #start(): Promise<void> {
    const informer = this.#informers.informer(nodes, { trim: withoutStatus });
    informer.addEventHandler({
      update: (before, node) => {
        if (isCordoned(before) !== isCordoned(node)) this.#onChange();
      },
    });
    await this.#informers.start();
    await new Promise<void>((resolve) => {
      const timer = this.#context.clock.schedule(FIRST_LIST_MS, resolve);
      const onSynced = () => {
        this.#nodes = informer;
        timer.cancel();
        this.#onChange();
        resolve();
      };
      informer.synced().then(onSynced, () => resolve());
    });
  }
}
