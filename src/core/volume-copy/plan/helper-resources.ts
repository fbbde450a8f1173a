// Chooses a helper pod's requests and limits so that they satisfy the LimitRanges and
// ResourceQuotas of its namespace.
import type { LimitRange, ResourceQuota, ResourceRequirements } from '../../api/generated/types.ts';
import {
  formatQuantity,
  milliQuantity,
  parseQuantity,
  quantityToNumber,
  wholeQuantity,
} from '../../api/meta/quantity.ts';

export interface NamespaceLimits {
  readonly limitRanges: readonly LimitRange[];
  readonly quotas: readonly ResourceQuota[];
}

type Resource = 'cpu' | 'memory';
type Amounts = Readonly<Record<string, string | number>> | undefined;

export interface ResourceOptions {
  /** The member's requests, if the helper has to find a node on which the member fits. */
  readonly requests?: Amounts;
  readonly cpuLimit?: string | undefined;
  readonly memoryLimit?: string | undefined;
  /** How many helpers share the quota. */
  readonly count: number;
}

const MIB = 2 ** 20;

/** CPU is counted in millicores and memory in MiB. */
const UNITS: Readonly<Record<Resource, number>> = { cpu: 1 / 1000, memory: MIB };
const DEFAULTS = {
  // zstd compresses with two threads.
  cpu: { request: 10, limit: 2000, usableLimit: 50 },
  memory: { request: 32, limit: 512, usableLimit: 64 },
};

export function helperResources(
  limits: NamespaceLimits,
  options: ResourceOptions,
): ResourceRequirements {
  const cpu = fit('cpu', limits, options);
  const memory = fit('memory', limits, options);
  const cores = (millis: number) => formatQuantity(milliQuantity(millis));
  const bytes = (mebibytes: number) => formatQuantity(wholeQuantity(mebibytes * MIB, 'BinarySI'));
  return {
    requests: { cpu: cores(cpu.request), memory: bytes(memory.request) },
    limits: { cpu: cores(cpu.limit), memory: bytes(memory.limit) },
  };
}

function fit(resource: Resource, limits: NamespaceLimits, options: ResourceOptions) {
  const defaults = DEFAULTS[resource];
  const { min, max, ratio } = rangeOf(resource, limits.limitRanges);
  const freeRequests = freeQuota([resource, `requests.${resource}`], resource, limits.quotas);
  const freeLimits = freeQuota([`limits.${resource}`], resource, limits.quotas);

  const wantedRequest = Math.max(
    amount(options.requests?.[resource], resource) ?? 0,
    defaults.request,
  );
  const request = Math.max(Math.min(wantedRequest, freeRequests / options.count), min, 1);
  // Half of the free quota is left to injected sidecars and to the application.
  const share = Math.max(freeLimits / options.count / 2, defaults.usableLimit);
  const ownLimit = amount(options[`${resource}Limit`], resource);
  const byRatio = Math.max(request * ratio, defaults.usableLimit);
  const wantedLimit = Math.max(Math.min(ownLimit ?? defaults.limit, share, byRatio), request);
  const affordable = Math.max(freeLimits / options.count, defaults.usableLimit);
  const limit = Math.max(Math.floor(Math.min(wantedLimit, affordable, max)), min);
  return {
    request: Math.min(Math.max(Math.floor(request), Math.ceil(limit / ratio)), limit),
    limit,
  };
}

function amount(text: string | number | undefined, resource: Resource): number | undefined {
  if (text === undefined) return undefined;
  // Rounding hides the error of dividing by 0.001.
  return Math.round((quantityToNumber(parseQuantity(text)) / UNITS[resource]) * 1e6) / 1e6;
}

function rangeOf(resource: Resource, limitRanges: readonly LimitRange[]) {
  const items = limitRanges
    .flatMap(({ spec }) => spec?.limits ?? [])
    .filter(({ type }) => type === 'Container' || type === 'Pod');
  const all = (field: 'min' | 'max') =>
    items.flatMap((item) => amount(item[field]?.[resource], resource) ?? []);
  const ratios = items.flatMap((item) => item.maxLimitRequestRatio?.[resource] ?? []);
  return {
    min: Math.ceil(Math.max(0, ...all('min'))),
    max: Math.min(...all('max')),
    ratio: Math.min(...ratios.map((ratio) => quantityToNumber(parseQuantity(ratio)))),
  };
}

function freeQuota(names: readonly string[], resource: Resource, quotas: readonly ResourceQuota[]) {
  const free = quotas.flatMap(({ spec, status }) =>
    names.flatMap((name) => {
      const hard = amount(spec?.hard?.[name], resource);
      return hard === undefined ? [] : hard - (amount(status?.used?.[name], resource) ?? 0);
    }),
  );
  return Math.min(...free);
}
