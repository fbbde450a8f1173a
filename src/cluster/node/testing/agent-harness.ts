// The harness for kubelet tests: the fake API, informers, a kubelet in a temporary directory, and
// helpers to wait under a manual clock.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Container, Pod, PodSpec } from '../../../core/api/generated/types.ts';
import { pods } from '../../../core/api/resources.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createInformerFactory } from '../../../core/client/informer-factory.ts';
import { createFakeApi } from '../../../core/client/testing/fake-api.ts';
import { createNodeAgent, type NodeAgent, type NodeAgentOptions } from '../kubelet.ts';
import type { ContainerRuntime } from '../runtime/runtime.ts';
import { FakeRuntime, type FakeRuntimeOptions } from './fake-runtime.ts';

export const NODE_NAME = 'ordinal-0';

/** A pod bound to the node, with one container `main` unless the spec says otherwise. */
export function testPod(name: string, spec: Partial<PodSpec> = {}): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default', labels: { app: 'web' } },
    spec: {
      nodeName: NODE_NAME,
      restartPolicy: 'Always',
      terminationGracePeriodSeconds: 30,
      containers: [testContainer('main')],
      ...spec,
    },
  };
}

export function testContainer(name: string, more: Partial<Container> = {}): Container {
  return { name, image: 'example/image:1', command: ['run'], ...more };
}

/** Lets promises and file operations proceed without moving time. */
export function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

const WAIT_MS_MAX = 10_000;

/** Polls until `check` returns something; throws with `what` when that takes too long. */
export async function until<T>(what: string, check: () => T | undefined | false): Promise<T> {
  const endMs = performance.now() + WAIT_MS_MAX;
  for (;;) {
    const value = check();
    if (value !== undefined && value !== false) return value;
    if (performance.now() > endMs) throw new Error(`timed out waiting for ${what}`);
    await yieldToEventLoop();
  }
}

export interface AgentHarnessOptions extends Partial<Omit<FakeRuntimeOptions, 'clock'>> {
  readonly capacity?: Readonly<Record<string, string>>;
  readonly guardPod?: NodeAgentOptions['guardPod'];
}

/** A fake cluster with one kubelet; `close()` stops it and removes its files. */
export class AgentHarness {
  readonly clock = new ManualClock();
  readonly random = seededRandom(1);
  readonly api = createFakeApi({ clock: this.clock, random: this.random });
  readonly client = createClient(this.api.transport);
  readonly runtime: FakeRuntime;
  readonly stateDir = mkdtempSync(join(tmpdir(), 'ordinal-agent-'));
  readonly #options: AgentHarnessOptions;
  #stopInformers: (() => Promise<void>) | undefined;
  agent: NodeAgent | undefined;

  constructor(options: AgentHarnessOptions = {}) {
    this.#options = options;
    this.runtime = new FakeRuntime({ ...options, clock: this.clock });
  }

  /**
   * Starts a kubelet. After `stopAgent`, it starts a new kubelet with the same directory and
   * runtime.
   */
  async startAgent(runtime: ContainerRuntime = this.runtime): Promise<NodeAgent> {
    const { client, clock, random } = this;
    const logger = silentLogger;
    const informers = createInformerFactory({ client, clock, random, logger });
    const agent = createNodeAgent({
      nodeName: NODE_NAME,
      client,
      informers,
      runtime,
      clock,
      random,
      logger,
      stateDir: this.stateDir,
      clusterDns: { ip: '10.96.0.10', domain: 'cluster.local' },
      apiServerAddress: { host: '10.96.0.1', port: 443 },
      address: '10.244.0.1',
      version: 'v1.36.0',
      guardPod: this.#options.guardPod,
      ...(this.#options.capacity === undefined ? {} : { capacity: this.#options.capacity }),
    });
    this.agent = agent;
    this.#stopInformers = () => informers.stop();
    await informers.start();
    await agent.start();
    return agent;
  }

  async stopAgent(): Promise<void> {
    await this.agent?.stop();
    await this.#stopInformers?.();
    this.agent = undefined;
  }

  async close(): Promise<void> {
    await this.stopAgent();
    rmSync(this.stateDir, { recursive: true, force: true });
  }

  /** Moves time in small steps, letting the kubelet work in between. */
  async advance(ms: number, stepMs = 500): Promise<void> {
    for (let left = ms; left > 0; left -= stepMs) {
      this.clock.advance(Math.min(left, stepMs));
      for (let turn = 0; turn < 10; turn++) await yieldToEventLoop();
    }
  }

  pod(name: string): Pod | undefined {
    return this.api.get(pods, { namespace: 'default', name });
  }

  /** Waits until the stored pod passes `check`; returns it. */
  untilPod(name: string, what: string, check: (pod: Pod) => boolean | undefined): Promise<Pod> {
    return until(`${name} ${what}`, () => {
      const pod = this.pod(name);
      return pod !== undefined && check(pod) === true ? pod : undefined;
    });
  }
}

/** Is the pod's condition of this type True? */
export function isPodConditionTrue(pod: Pod, type: string): boolean {
  return pod.status?.conditions?.find((condition) => condition.type === type)?.status === 'True';
}
