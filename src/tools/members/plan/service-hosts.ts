// Finds the Services of a set where settings use them as host names. Pure.
import type { Service } from '../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../core/api/meta/group-kind.ts';
import { matches, selectorFromMap } from '../../../core/api/meta/labels.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';

/** What stands before a host: a scheme, an option, a lookup, or the name of such a setting. */
const BEFORE_HOST =
  /(:\/\/|@|<host>|\s-h\s*|\b(nslookup|dig|replicaof|slaveof|monitor +\S+)\s+(\+\w+\s+)?|(hosts?|hostname|peer|join|seed|node|addr|service|master|primary)[\w.-]{0,40}[=: ][\s=[]{0,40})([\w.:-]{1,200},){0,20}$/i;
const BEFORE_LENGTH_MAX = 200;

export interface ServiceHost {
  /** The line up to the host name. */
  readonly before: string;
  readonly line: string;
}

interface ServiceName {
  readonly name: string;
  readonly namespace: string;
}

export const servicesAmong = (objects: readonly KubernetesObject[]) =>
  objects.filter((object): object is Service => groupKindOf(object) === '/Service');

export function leadsTo(service: Service, workload: KubernetesObject): boolean {
  const { selector = {} } = service.spec ?? {};
  if (namespaceOf(service) !== namespaceOf(workload) || Object.keys(selector).length === 0)
    return false;
  return matches(selectorFromMap(selector), podWorkloadOf(workload).labels);
}

/** The set's governing Service, and those among `objects` that select its pods. */
export function servicesOf(
  set: KubernetesObject,
  objects: readonly KubernetesObject[],
): ServiceName[] {
  const selecting = servicesAmong(objects).filter((service) => leadsTo(service, set));
  const names = new Set([(set as AnySet).spec?.serviceName || [], ...selecting.map(nameOf)].flat());
  return [...names].map((name) => ({ name, namespace: namespaceOf(set) }));
}

/**
 * `settings` are those of pods in `namespace`. A Service often has a name such as `db`, so a word
 * counts only with its namespace, with a port, or where a host is expected.
 */
export function serviceHostsIn(
  settings: string,
  namespace: string,
  services: readonly ServiceName[],
): ServiceHost[] {
  const lines = settings.replaceAll(/["']/g, '').split('\n');
  return services.flatMap((service) => {
    const word = service.name.replaceAll(/\W/g, String.raw`\$&`);
    const pattern = new RegExp(
      String.raw`(?<![\w.$-]|[^/]/)${word}(?:\.([\w$({-]+)|(:\d)|(?![\w.=-]))`,
      'g',
    );
    return lines.flatMap((line) =>
      [...line.matchAll(pattern)].flatMap(({ 1: domain, 2: port, index }) => {
        const before = line.slice(Math.max(0, index - BEFORE_LENGTH_MAX), index);
        const isLocal = namespace === service.namespace && (!domain || domain.startsWith('$'));
        const isHost = isLocal && (port !== undefined || BEFORE_HOST.test(before));
        return domain === service.namespace || isHost ? { before, line } : [];
      }),
    );
  });
}
