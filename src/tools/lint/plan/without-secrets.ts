// Hides the values of Secrets and passwords in findings.
import type { Secret } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { allContainers, podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { redact, secretsInContainer, secretsInSecrets } from '../../catalog/plan/hide-secrets.ts';
import type { Change } from './change.ts';
import type { Finding } from './finding.ts';

export const objectsOf = ({ before, after }: Change) => [
  ...before.objects.values(),
  ...after.objects.values(),
];

/**
 * Whether the value looks like an ordinary word. Masking such a word in our own sentences would
 * garble them, and reveal the value.
 */
export const isPlainWord = (value: string) => /^[a-z]{0,10}$/.test(value);

/**
 * Masks secrets in the texts of findings, which may quote a field or an error of Helm. Commands
 * need no masking, because they contain only names.
 */
export function withoutSecrets(findings: readonly Finding[], change: Change): Finding[] {
  const objects = objectsOf(change);
  const jobs = objects.filter(({ apiVersion, kind }) => `${apiVersion} ${kind}` === 'batch/v1 Job');
  const workloads = [...change.before.workloads.values(), ...change.after.workloads.values()];
  const containers = [...workloads, ...jobs.map(podWorkloadOf)].flatMap(allContainers);
  const texts = findings.flatMap(({ message, steps }) => [message, ...steps.map(({ how }) => how)]);
  const quoted = [...new Set(texts)].join('\n');
  // Collect the names, so that hiding a password such as "postgres" does not garble the names in a
  // finding.
  const names = [
    ...objects.map(nameOf),
    ...containers.flatMap(({ name, image }) => [name, image]),
  ].join('\n');
  const secrets = [
    ...secretsInSecrets(objects.filter((object): object is Secret => object.kind === 'Secret')),
    ...containers.flatMap(secretsInContainer),
  ]
    .filter((secret) => !names.includes(secret))
    .map((secret) => (isPlainWord(secret) ? `"${secret}"` : secret))
    .filter((secret) => redact(quoted, [secret]) !== quoted);
  return findings.map((finding) => ({
    ...finding,
    message: redact(finding.message, secrets),
    steps: finding.steps.map((step) => ({ ...step, how: redact(step.how, secrets) })),
  }));
}
