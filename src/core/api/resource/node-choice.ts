// On which nodes devices are: said by a slice for all of its devices, or by each of them.
import type { NodeSelector, StatusCause } from '../generated/types.ts';
import type { Causes } from '../core/field-rules.ts';
import { dnsSubdomain } from '../core/field-rules.ts';
import { validateNodeSelector } from '../core/node/node-selector-validation.ts';
import { addAll } from '../meta/add-all.ts';
import { invalidValue, type FieldPath } from '../meta/field-errors.ts';

/** The ways to say it, of which one is used. */
export interface NodeChoice {
  readonly nodeName?: string | undefined;
  readonly nodeSelector?: NodeSelector | undefined;
  readonly allNodes?: boolean | undefined;
  readonly perDeviceNodeSelection?: boolean | undefined;
}

const FLAGS = ['allNodes', 'perDeviceNodeSelection'] as const;

/** Those that are used, as messages show them. */
export function chosenNodes(choice: NodeChoice): string[] {
  return [
    ...((choice.nodeName ?? '') === '' ? [] : ['`nodeName`']),
    ...(choice.nodeSelector ? ['`nodeSelector`'] : []),
    ...FLAGS.filter((flag) => choice[flag] === true).map((flag) => `\`${flag}\``),
  ];
}

/** What is said; `emptyName` is the message about a name without letters. */
export function validateChoice(choice: NodeChoice, path: FieldPath, emptyName: string): Causes {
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
