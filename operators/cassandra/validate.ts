// The checks of a Cassandra that its CustomResourceDefinition cannot express.
import { scheduleError, memoryBytes } from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { reservedSettings } from './cassandra-yaml.ts';
import { childName, nameOf } from './names.ts';
import { memoryMiB, memoryOf } from './pod-template.ts';

const MIN_MEMORY_MIB = 512;

/** Describes the first mistake, or returns undefined if there is none. */
export function specError(cassandra: Cassandra): string | undefined {
  const { config = {}, repairSchedule } = cassandra.spec;
  const reserved = reservedSettings(cassandra).find((key) => key in config);
  if (reserved !== undefined) return `config.${reserved} is set by the operator. Remove it`;
  if (!/^[a-z][-a-z0-9]{0,30}$/.test(nameOf(cassandra))) {
    return 'The name must start with a letter and have up to 31 lowercase letters, digits and dashes';
  }
  const secretName = cassandra.spec.tls?.secretName;
  if (['tls', 'client-tls', 'ca-key'].some((own) => childName(cassandra, own) === secretName)) {
    return `tls.secretName: the operator writes Secret ${secretName} itself. Give yours another name`;
  }
  if (memoryBytes(memoryOf(cassandra)) === undefined) {
    return `resources: the memory ${JSON.stringify(memoryOf(cassandra))} is not a quantity. Write it like 8Gi or 8G`;
  }
  if (memoryMiB(cassandra) < MIN_MEMORY_MIB) {
    return `resources: a node needs at least ${MIN_MEMORY_MIB}Mi of memory`;
  }
  const problem = repairSchedule === '' ? undefined : scheduleError(repairSchedule);
  return problem && `repairSchedule: ${problem}`;
}
