// Validates the node selection of a ResourceSlice, or of one of its devices.
import { dnsSubdomain, type Causes } from '../core/field-rules.ts';
import { validateNodeSelector } from '../core/node/node-selector-validation.ts';
import type { NodeSelector, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { invalidValue, type FieldPath } from '../meta/field-errors.ts';

/** The mutually exclusive ways to select nodes. */
export interface NodeChoice {
  readonly nodeName?: string | undefined;
  readonly nodeSelector?: NodeSelector | undefined;
  readonly allNodes?: boolean | undefined;
  readonly perDeviceNodeSelection?: boolean | undefined;
}

const FLAGS = ['allNodes', 'perDeviceNodeSelection'] as const;

/** The names of the selection fields that are set, formatted for errors. */
export function nodeSelectionFieldsInUse(choice: NodeChoice): string[] {
  return [
    ...((choice.nodeName ?? '') === '' ? [] : ['`nodeName`']),
    ...(choice.nodeSelector ? ['`nodeSelector`'] : []),
    ...FLAGS.filter((flag) => choice[flag] === true).map((flag) => `\`${flag}\``),
  ];
}

/** `emptyName` is the error message for an empty `nodeName`. */
export function validateNodeChoice(choice: NodeChoice, path: FieldPath, emptyName: string): Causes {
  const { nodeName, nodeSelector } = choice;
  const namePath = path.child('nodeName');
  const causes: StatusCause[] = [];
  if (nodeName === '') causes.push(invalidValue(namePath, nodeName, emptyName));
  else if (nodeName !== undefined) addAll(causes, dnsSubdomain(nodeName, namePath));
  if (nodeSelector) addAll(causes, validateNodeSelector(nodeSelector, path.child('nodeSelector')));
  for (const flag of FLAGS) {
    if (choice[flag] !== false) continue;
    causes.push(invalidValue(path.child(flag), false, 'must be either unset or set to true'));
  }
  return causes;
}
