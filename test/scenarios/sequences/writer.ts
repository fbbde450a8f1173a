// The client of `ordinal check`, which writes to a database from a pod for as long as a sequence
// runs.
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { DEFAULT_HELPER_IMAGE } from '../../../src/core/volume-copy/plan/helper-pod.ts';
import {
  countOf,
  rangesText,
  unionOf,
  subtractIds,
  type Ids,
} from '../../../src/tools/check/plan/id-ranges.ts';
import type { WriteRun } from '../../../src/tools/check/plan/traffic.ts';
import type {
  ConnectionSettings,
  MemberAddress,
} from '../../../src/tools/check/plan/workloads/agent-messages.ts';
import { AGENT_FILE, agentPod } from '../../../src/tools/check/plan/workloads/client-pods.ts';
import { AgentClient } from '../../../src/tools/check/workload/agent-client.ts';
import { startClientPod } from '../../../src/tools/check/workload/client-pod.ts';
import type { WorkloadContext } from '../../../src/tools/check/workload/workload.ts';
import { until } from '../../e2e/support/until.ts';
import type { TestNamespace } from '../test-namespace.ts';

export interface Target {
  /** The name of a driver of `check`. */
  readonly driver: string;
  /** All members that the database may come to have. */
  readonly members: readonly MemberAddress[];
  readonly access: ConnectionSettings;
}

/** Five writes a second leave the processor to the cluster. */
const SHARE = 0.04;

export class Writer {
  readonly agent: AgentClient;
  readonly #target: Target;
  readonly #writes: WriteRun[] = [];
  /** What restores have discarded on purpose. */
  readonly #discarded: Ids[] = [];

  constructor(agent: AgentClient, target: Target) {
    this.agent = agent;
    this.#target = target;
  }

  /** Its pod is on the first node, which no step disturbs. */
  static async start({ cluster, name }: TestNamespace, target: Target): Promise<Writer> {
    const setting = {
      cluster: cluster.api,
      signal: new AbortController().signal,
    } as unknown as WorkloadContext;
    const program = new URL(`../../../dist/check-agents/${target.driver}.cjs.gz`, import.meta.url);
    const pod = await startClientPod(setting, {
      namespace: name,
      node: cluster.nodes[0],
      files: { [AGENT_FILE]: readFileSync(program, 'base64') },
      build: (place) =>
        agentPod(place, {
          image: DEFAULT_HELPER_IMAGE,
          group: { podSpec: {} } as never,
          workload: target.driver,
        }),
      action: 'load the image node',
    });
    const writer = new Writer(new AgentClient(setting, pod), target);
    await writer.agent.greet();
    await writer.resume();
    return writer;
  }

  async resume(): Promise<void> {
    const { members, access } = this.#target;
    const route = { members, sentinels: [], forwardsWrites: false };
    await this.agent.call('write', { route, access, firstId: 1, share: SHARE });
  }

  async acknowledged(): Promise<Ids> {
    this.#writes.push(...(await this.agent.collect()));
    return unionOf(
      this.#writes.filter(({ outcome }) => outcome === 'acknowledged').map(({ ids }) => ids),
    );
  }

  /** A restore has returned the database to a backup that has at least these writes. */
  async returnTo(kept: Ids): Promise<void> {
    this.#discarded.push(subtractIds(await this.acknowledged(), kept));
  }

  async untilWriting(namespace: TestNamespace, when: string): Promise<void> {
    const before = countOf(await this.acknowledged());
    await namespace.until(
      `the database accepts writes ${when}`,
      async () => countOf(await this.acknowledged()) > before + 10,
    );
  }

  /** Stops writing, asks each of these members for all writes, and returns how many there are. */
  async expectAllWrites(names: readonly string[]): Promise<number> {
    await this.agent.call('pause', null);
    const written = subtractIds(await this.acknowledged(), unionOf(this.#discarded.flat()));
    const members = this.#target.members.filter(({ member }) => names.includes(member));
    const missing = async () => {
      const reads = await this.agent.call('read', { members, access: this.#target.access });
      return reads.map((read) => [
        read.member,
        'ids' in read ? rangesText(subtractIds(written, read.ids)) : read.error,
      ]);
    };
    // A follower may be a moment behind.
    const polling = { seconds: 60, everyMs: 1000 };
    await until(
      'all have caught up',
      async () => (await missing()).every(([, ids]) => !ids),
      polling,
    ).catch(() => {});
    expect(await missing(), 'the writes that each member lacks').toEqual(
      names.map((name) => [name, '']),
    );
    return countOf(written);
  }
}
