// What the scenarios need from a cluster, whether it is embedded or real.
import { openCluster, type OpenCluster } from 'ordinalset';
import type { PersistentVolume, Pod } from '../../src/core/api/generated/types.ts';
import { runCommand, type CommandResult } from '../e2e/support/kubectl.ts';
import { ordinal } from '../e2e/support/server.ts';
import type { CountedFiles } from '../support/ledger/data-ledger.ts';
import { resticVariables } from './restic-storage.ts';
import { countCommand } from './scenario-ledger.ts';

/** Longer than the `--timeout` that scenarios pass to a command. */
const COMMAND_TIMEOUT_MS = 420_000;

/** The first node has no taint. The others are the pool of the `placed` profile. */
export const NODE_COUNT = 4;

/** The API of a cluster, and the commands that a user runs against it. */
export class Api {
  readonly kubeconfig: string;
  readonly client: OpenCluster['client'];
  readonly connection: OpenCluster['connection'];

  constructor(kubeconfig: string) {
    this.kubeconfig = kubeconfig;
    ({ client: this.client, connection: this.connection } = openCluster({ kubeconfig }));
  }

  /** Throws unless kubectl succeeds, and returns its output. */
  async kubectl(args: readonly string[], stdin = ''): Promise<string> {
    const argv = ['kubectl', '--kubeconfig', this.kubeconfig, ...args];
    return outputOf(argv, await runCommand(argv, { stdin, timeoutMs: COMMAND_TIMEOUT_MS }));
  }

  async apply(manifests: string | readonly object[], ...args: readonly string[]): Promise<void> {
    const list = { apiVersion: 'v1', kind: 'List', items: manifests };
    const text = typeof manifests === 'string' ? manifests : JSON.stringify(list);
    await this.kubectl(['apply', '-f', '-', ...args], text);
  }

  variablesFor(args: readonly string[]): Record<string, string> {
    return { KUBECONFIG: this.kubeconfig, ...resticVariables(args) };
  }

  tryOrdinal(args: readonly string[]): Promise<CommandResult> {
    const options = { env: this.variablesFor(args), timeoutMs: COMMAND_TIMEOUT_MS };
    return countCommand(args, () => ordinal(args, options));
  }

  /** Throws unless `ordinal` succeeds, and returns its output. */
  async ordinal(args: readonly string[]): Promise<string> {
    return outputOf(['ordinal', ...args], await this.tryOrdinal(args));
  }
}

export function outputOf(argv: readonly string[], { code, stdout, stderr }: CommandResult): string {
  if (code !== 0) throw new Error(`${argv.join(' ')} exited with ${code}\n${stdout}${stderr}`);
  return stdout;
}

export interface Cluster {
  readonly kind: 'embedded' | 'real';
  readonly api: Api;
  /** The name of its context in the kubeconfig. */
  readonly context: string;
  readonly nodes: readonly string[];
  /** An image with a shell. */
  readonly shellImage: string;
  /** A storage class other than the default one. On the real cluster it has no snapshots. */
  readonly localClass: string;
  /** Loads images of test/real/images.sh, unless they are loaded already. */
  loadImages(names: readonly string[]): Promise<void>;
  /** Loads an image archive on every node. Only the real cluster has it. */
  loadArchive?(path: string): Promise<void>;
  /** Returns a storage class from which the namespace can get one volume that all nodes share. */
  offerSharedVolume(namespace: string): Promise<string>;
  /** Returns the URL at which this cluster's controller reaches an API on the loopback address. */
  reach(server: string): Promise<string>;
  /** Signals the pod's first container from its node, so that even process 1 can be stopped. */
  signalPod?(pod: Pod, signal: string): Promise<void>;
  /** Reads a provisioned volume from this machine, without a pod. */
  filesOf(volume: PersistentVolume): Promise<CountedFiles>;
  cut(node: string): Promise<void>;
  heal(node: string): Promise<void>;
  /** Absent where the controller is built in. Until this call, nothing of Ordinal is installed. */
  installController?(): Promise<void>;
  /** Absent where the controller or the kubelet is not a process of its own. */
  restartController?(): Promise<void>;
  restartKubelet?(node: string): Promise<void>;
  /** Starts Argo CD, and returns a directory that it can read. Only the real cluster has it. */
  startArgoCd?(): Promise<string>;
  /** Starts the CSI drivers of the profile `addons`. Only the real cluster has them. */
  startAddonDrivers?(): Promise<void>;
  /** Starts another real cluster, which has one node. */
  startSecond?(): Promise<Cluster>;
  /** Like `startSecond`, but with other networks, which are routed to this cluster's. */
  startPeered?(): Promise<PeeredCluster>;
  controllerLog(): Promise<string>;
  stop(): Promise<void>;
}

export interface PeeredCluster extends Cluster {
  /** The API servers of the first cluster and of this one, as pods reach them. */
  readonly servers: readonly [string, string];
  /** Runs a command of test/real/cluster.sh for this cluster. */
  script(verb: string, ...args: string[]): Promise<void>;
}

/** Runs `action` once for each key, and gives later callers the same result. */
export function oncePerKey<T>(action: (key: string) => Promise<T>): (key: string) => Promise<T> {
  const results = new Map<string, Promise<T>>();
  return (key) => {
    const result = results.get(key) ?? action(key);
    results.set(key, result);
    return result;
  };
}
