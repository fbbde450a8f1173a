// The API server's rules for runtime classes.
import { dnsLabel, immutable, isBlank, sortedEntries, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateObjectMeta,
  validateObjectMetaUpdate,
} from '../core/object-meta-validation.ts';
import { deprecatedNodeLabelWarning } from '../core/pod/scheduling-warnings.ts';
import { validateTolerations } from '../core/pod/toleration-validation.ts';
import { validateContainerResources } from '../core/resource-validation.ts';
import type { RuntimeClass, Toleration, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { duplicate, fieldPath, required, type FieldPath } from '../meta/field-errors.ts';
import { validateLabels } from '../meta/labels.ts';
import { simpleKind } from '../simple-kind.ts';

export const runtimeClassRules = simpleKind<RuntimeClass>({
  createOnUpdate: true,
  unconditionalUpdate: false,
  standardFinalizers: false,
  check: validateClass,
  validateUpdate(runtimeClass, old) {
    return [
      ...validateObjectMeta(runtimeClass.metadata, {
        namespaced: false,
        nameRule: subdomainName,
      }),
      ...validateClass(runtimeClass),
      ...validateObjectMetaUpdate(runtimeClass.metadata, old.metadata),
      ...immutable(runtimeClass.handler, old.handler, fieldPath('handler')),
    ];
  },
  warnings: ({ scheduling }) =>
    sortedEntries(scheduling?.nodeSelector).flatMap(([key]) => {
      const message = deprecatedNodeLabelWarning(key);
      return message === undefined ? [] : [`scheduling.nodeSelector: ${message}`];
    }),
});

function validateClass({ handler, overhead, scheduling }: RuntimeClass): Causes {
  const handlerPath = fieldPath('handler');
  const causes: StatusCause[] = [];
  if (isBlank(handler)) causes.push(required(handlerPath));
  else addAll(causes, dnsLabel(handler, handlerPath));
  const limits = overhead?.podFixed ?? {};
  addAll(causes, validateContainerResources({ limits }, fieldPath('overhead'), new Set()));
  const path = fieldPath('scheduling');
  addAll(causes, validateLabels(scheduling?.nodeSelector, path.child('nodeSelector')));
  addAll(causes, validateUnique(scheduling?.tolerations ?? [], path.child('tolerations')));
  return causes;
}

function validateUnique(tolerations: readonly Toleration[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateTolerations(tolerations, path));
  const seen = new Set<string>();
  for (const [index, toleration] of tolerations.entries()) {
    const { key = '', operator = '', value = '', effect = '', tolerationSeconds } = toleration;
    const identity = JSON.stringify([key, operator, value, effect]);
    if (seen.has(identity)) {
      const seconds = tolerationSeconds ?? null;
      const names = { Key: key, Operator: operator, Value: value, Effect: effect };
      causes.push(duplicate(path.index(index), { ...names, TolerationSeconds: seconds }));
    }
    seen.add(identity);
  }
  return causes;
}
