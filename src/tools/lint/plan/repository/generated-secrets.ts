// Distinguishes a password that a commit changes from one that differs in each render anyway.
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { valuesOf } from '../credentials.ts';
import type { Finding } from '../finding.ts';
import { identityOf } from '../object-names.ts';
import type { FindingContext } from './finding-context.ts';
import { filesOf, lineWithValue } from './places.ts';
import type { RenderedApplication } from './rendered-application.ts';
import { applyingToolOf } from './tools.ts';

/** The warning that takes the place of the error, if the value is generated. */
export function asGenerated(found: FindingContext): Finding | undefined {
  const { finding, deletion, pair, change } = found;
  const { object } = finding;
  const { next } = pair;
  // Helm's own render of the upgrade shows what lookup keeps.
  if (finding.rule !== 'secret-regenerated' || deletion || !next || next.chart?.upgraded) {
    return undefined;
  }
  const old = change.applied.objects.get(identityOf(object));
  const isIt = (other: KubernetesObject) => identityOf(other) === identityOf(object);
  const isGenerated = next.repeated
    ? !jsonEqual(next.objects.find(isIt), next.repeated.find(isIt))
    : !lineWithValue(found) && !isWritten(object, old, next);
  if (!isGenerated) return undefined;
  const why =
    applyingToolOf(next) === 'helm'
      ? 'The chart generates it, and may keep it through lookup.'
      : 'The chart generates it anew in each render.';
  const isUnchanged = old !== undefined && !isWritten(old, object, pair.old);
  return { ...finding, severity: 'warning', message: `${finding.message} ${why}`, isUnchanged };
}

/** Whether the repository has one of the values in which a Secret differs from the other. */
function isWritten(
  secret: KubernetesObject,
  other: KubernetesObject | undefined,
  application: RenderedApplication | undefined,
): boolean {
  if (secret.kind !== 'Secret' || !application) return false;
  const shared = new Set(other ? valuesOf(other).values() : []);
  const texts = [...valuesOf(secret).values()]
    .filter((value) => !shared.has(value))
    .flatMap((value) => [value, Buffer.from(value, 'base64').toString()]);
  return filesOf(application).some((file) => texts.some((text) => file.text.includes(text)));
}
