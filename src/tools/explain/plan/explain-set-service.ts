// The Service that gives the members of a set their names: a misspelt one is noticed by nobody but
// the members that look for each other.
import type { Service } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { Facts } from './facts.ts';
import { kubectl } from './command.ts';
import { makeReason, type Reason } from './reason.ts';

/** `isQuiet`: nothing else is wrong. Many sets name a Service that they never use. */
export function explainSetService(set: AnySet, facts: Facts, isQuiet: boolean): Reason | undefined {
  const wanted = set.spec?.serviceName ?? '';
  const { services } = facts;
  if (wanted === '' || !services || services.some((one) => nameOf(one) === wanted)) {
    return undefined;
  }
  const own = services.find((service) => selects(service, set));
  if (!own && !isQuiet) return undefined;
  const isFixed = set.kind === 'StatefulSet';
  return makeReason('ServiceMissing', {
    message:
      `the Service ${wanted} does not exist, so the pods have no DNS ` +
      `names${own ? `; perhaps serviceName should be ${nameOf(own)}, which selects them` : ''}`,
    opens: isFixed
      ? `create the headless Service ${wanted}, or correct serviceName. That field is ` +
        'immutable, so delete the set without its pods and apply it again:'
      : `create the headless Service ${wanted}, or correct serviceName:`,
    commands: [isFixed ? kubectl('delete', set, '--cascade=orphan') : kubectl('edit', set)],
  });
}

function selects({ spec }: Service, set: AnySet): boolean {
  const selector = Object.entries(spec?.selector ?? {});
  const labels = set.spec?.template.metadata?.labels ?? {};
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
}
