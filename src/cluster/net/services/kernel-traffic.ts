// Routes traffic to Services with kernel rules in the cluster's own network namespace. They stay in
// effect while the server is down, and the machine's own rules are not touched.
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { BRIDGE_NAME } from '../../node/runtime/cluster-network.ts';
import { runOrThrow, type CommandRunner } from '../../node/runtime/command-runner.ts';
import { deleteConntrackFlows } from '../../node/runtime/sandbox/forget-flows.ts';
import { nftRules, type NftRules } from './plan/nft-rules.ts';
import type { TrafficPlan } from './plan/traffic.ts';

export interface NftServiceRules {
  /** Schedules the replacement of all rules. Changes during a write are batched. */
  carry(traffic: () => readonly TrafficPlan[]): void;
  /** Resolves when all requested changes are applied. */
  settled(): Promise<void>;
}

export interface NftServiceRulesOptions {
  /** Runs commands in the cluster namespace. */
  readonly runner: CommandRunner;
  /** A directory for working files. */
  readonly dir: string;
  readonly logger: Logger;
  /** Called once it is known whether the kernel can route Service traffic. */
  readonly onCarrier: (isKernel: boolean) => void;
}

const TABLE = 'ip ordinal';
/**
 * Lets programs on the nodes reach Services through loopback addresses. The rules keep pods off
 * loopback.
 */
const LEAD_FROM_LOOPBACK = `echo 1 >/proc/sys/net/ipv4/conf/${BRIDGE_NAME}/route_localnet`;
const FAILURE = { code: 'ORD_NFT', what: 'nft could not apply the Service rules' } as const;

export function createNftServiceRules(options: NftServiceRulesOptions): NftServiceRules {
  const { runner, dir, logger, onCarrier } = options;
  let wanted: (() => readonly TrafficPlan[]) | undefined;
  let working: Promise<void> | undefined;
  let isRefused = false;
  /**
   * The nftables sets and marks in the kernel. Those of an earlier server are read back at first,
   * because the sets hold the session affinity state.
   */
  let known: Pick<NftRules, 'sets' | 'marks'> | undefined;
  const write = async (traffic: readonly TrafficPlan[]) => {
    const isFirst = known === undefined;
    known ??= await knownRules(runner);
    const { marks } = known;
    const rules = nftRules(traffic, known.sets);
    await runOrThrow(runner, ['nft', '--file', '-'], { ...FAILURE, input: rules.text });
    known = rules;
    if (isFirst) {
      await runner.run(['sh', '-c', LEAD_FROM_LOOPBACK]);
      onCarrier(true);
    }
    const gone = [...marks].filter((mark) => !rules.marks.has(mark));
    if (gone.length === 0) return;
    await deleteConntrackFlows(runner, dir, gone).catch((error: unknown) => {
      logger.warn('UDP traffic may still be sent to deleted pods', {
        error: errorMessage(error),
      });
    });
  };
  /**
   * Deletes all rules after `nft` has failed. Service traffic then goes to the network process,
   * which proxies it.
   */
  const giveUp = async (error: unknown) => {
    isRefused = true;
    logger.info('Service traffic falls back to a userspace proxy', { reason: errorMessage(error) });
    await runner.run(['nft', 'delete', 'table', ...TABLE.split(' ')]).catch(() => {});
    onCarrier(false);
  };
  const work = async () => {
    while (wanted && !isRefused) {
      const traffic = wanted;
      wanted = undefined;
      await write(traffic()).catch(giveUp);
    }
  };
  return {
    carry(traffic) {
      wanted = traffic;
      working ??= work().finally(() => (working = undefined));
    },
    settled: () => working ?? Promise.resolve(),
  };
}

async function knownRules(runner: CommandRunner): Promise<Pick<NftRules, 'sets' | 'marks'>> {
  const listing = await runOrThrow(runner, ['nft', '--terse', 'list', 'ruleset', 'ip'], FAILURE);
  const all = (pattern: RegExp) => Array.from(listing.matchAll(pattern), ([, word = '']) => word);
  return {
    sets: new Set(all(/^\s*set (clients-\S+) \{/gm)),
    marks: new Set(all(/ct mark set (\w+)/g).map(Number)),
  };
}
