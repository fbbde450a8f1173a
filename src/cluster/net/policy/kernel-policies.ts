// Enforces NetworkPolicies with kernel rules in the cluster's own network namespace, which stay in
// effect while the server is down. No program is run until a policy isolates a pod.
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import type { Clock, Timer } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import {
  BRIDGE_NAME,
  DNS_SERVICE_ADDRESS,
  SERVICE_NETWORK,
  EGRESS_ADDRESS,
} from '../../node/runtime/cluster-network.ts';
import { runOrThrow, type CommandRunner } from '../../node/runtime/command-runner.ts';
import type { PolicyEnforcer } from './network-policy-controller.ts';
import { BRIDGE_RULES, NO_POLICY_RULES, nftPolicies } from './plan/nft-policies.ts';
import type { PolicyPlan } from './plan/plan-policies.ts';

export interface KernelPoliciesOptions {
  /** Runs commands in the cluster namespace. */
  readonly runner: CommandRunner;
  readonly podNetwork: string;
  /**
   * A file that exists while the kernel may have policy rules, so that the next server need not
   * query `nft`.
   */
  readonly marker: string;
  /** Returns the reason if no rules may be written at all. */
  readonly refusal: () => string | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

const NETWORK = {
  bridge: BRIDGE_NAME,
  services: SERVICE_NETWORK,
  served: [DNS_SERVICE_ADDRESS, EGRESS_ADDRESS],
};
const FAILURE = { code: 'ORD_NFT', what: 'the kernel rejected the NetworkPolicy rules' } as const;
const RETRY_MS = 5000;
/** Truncates errors, because `nft` quotes the rejected rule with all its addresses. */
const REASON_LENGTH_MAX = 200;

export class KernelPolicies implements PolicyEnforcer {
  readonly #options: KernelPoliciesOptions;
  #plan: () => PolicyPlan | undefined = () => undefined;
  /**
   * The rules currently in the kernel. Undefined if an earlier server wrote them, so that they are
   * unknown.
   */
  #written: string | undefined;
  #failure: string | undefined;
  #retry: Timer | undefined;
  #listener = () => {};
  #last: Promise<void> = Promise.resolve();
  #isQueued = false;

  constructor(options: KernelPoliciesOptions) {
    this.#options = options;
    this.#written = existsSync(options.marker) ? undefined : NO_POLICY_RULES;
  }

  obstacle(): string | undefined {
    return this.#options.refusal() ?? this.#failure;
  }

  onObstacle(listener: () => void): void {
    this.#listener = listener;
  }

  /** Without an argument, reapplies the last plan, for use after `refusal` has changed. */
  enforce(plan = this.#plan): Promise<void> {
    this.#plan = plan;
    if (this.#isQueued) return this.#last;
    this.#isQueued = true;
    return (this.#last = this.#last.then(() => this.#takeTurn()));
  }

  /**
   * Writes the rules, and schedules a retry on failure. Until then, the previous rules stay in
   * effect and block the pods that they do not list.
   */
  async #takeTurn(): Promise<void> {
    const { clock, logger } = this.#options;
    this.#isQueued = false;
    this.#retry?.cancel();
    try {
      await this.#write();
      this.#failure = undefined;
    } catch (error) {
      const [line = ''] = errorMessage(error).split('\n');
      if (this.#failure === undefined)
        logger.error('NetworkPolicies are not enforced', { error: line });
      // Keeps the first error, because each retry reports different line numbers.
      this.#failure ??= line.slice(0, REASON_LENGTH_MAX);
      this.#retry = clock.schedule(RETRY_MS, () => void this.enforce());
    }
    this.#listener();
  }

  async #write(): Promise<void> {
    const { runner, marker, refusal, logger, podNetwork: pods } = this.#options;
    const wanted = this.#plan();
    const plan = wanted && refusal() === undefined ? wanted : undefined;
    const text = plan ? nftPolicies(plan, { ...NETWORK, pods }) : NO_POLICY_RULES;
    const before = this.#written;
    if (text === before) return;
    const nft = (input: string) =>
      runOrThrow(runner, ['nft', '--file', '-'], { ...FAILURE, input });
    if (plan) writeFileSync(marker, '');
    await nft(text);
    this.#written = text;
    if (!plan) {
      await nft(BRIDGE_RULES.open).catch(() => {});
      rmSync(marker, { force: true });
    } else if (before === undefined || before === NO_POLICY_RULES) {
      // Applied separately, because not every kernel supports bridge rules.
      await nft(BRIDGE_RULES.closed).catch((error: unknown) => {
        logger.warn('pods can bypass NetworkPolicies through the bridge', {
          error: errorMessage(error),
        });
      });
    }
  }
}
