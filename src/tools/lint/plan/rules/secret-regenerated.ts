// Finds passwords and keys that change although stored data depends on them.
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { Change, Rule } from '../change.ts';
import {
  changingCredentials,
  SECRET_SCENARIOS,
  valuesText,
  type ChangingCredential,
} from '../changing-credentials.ts';
import { kubectlInNamespaceOf } from '../commands.ts';
import { credentialsOf } from '../credentials.ts';
import { isConditional, preventionSteps } from '../deletions.ts';
import type { Problem } from '../finding.ts';
import { identityOf, kindAndNameOf } from '../object-names.ts';
import { referencesOf } from '../references.ts';

const OWN_VALUE =
  "Put the present value into the chart's values, or into a Secret that the chart does not generate.";

const KEEP_VALUE =
  'Keep the present value. To rotate it, change it in the database first, and then accept this finding.';

export const secretRegenerated: Rule = (change) => [
  ...changingCredentials(change).flatMap((credentials) => {
    const changing = credentials.filter(
      ({ isKeptByHelm, isGenerated, matters }) =>
        !isKeptByHelm && (isGenerated || matters !== 'perhaps'),
    );
    return problemOf(changing, change) ?? [];
  }),
  ...deletedSecrets(change),
];

function problemOf(changing: readonly ChangingCredential[], change: Change): Problem | undefined {
  const { previous, refusal } = change.renders;
  const certain = changing.filter(
    ({ matters, isGenerated }) =>
      matters === 'surely' || (matters === 'if-generated' && isGenerated),
  );
  const first = certain[0] ?? changing[0];
  if (!first) return undefined;
  const { holder: object, store } = first;
  const what = valuesText(changing);
  const effect = `the stored data of ${kindAndNameOf(store.object)} ${certain.length > 0 ? 'depends' : 'may depend'} on the old one`;
  if (previous && certain.length > 0 && refusal === undefined) {
    const message = `This upgrade changes ${what}, but ${effect}.`;
    return { severity: 'error', object, message, ...pinning(changing, change) };
  }
  const doubt =
    refusal === undefined
      ? ''
      : ` Whether lookup keeps it is not known, because helm failed to render an upgrade: ${refusal}`;
  const message = `${previous ? 'This upgrade' : 'Each upgrade'} changes ${what}, and ${effect}.${doubt}`;
  const steps = [{ how: changing.some(({ isGenerated }) => isGenerated) ? OWN_VALUE : KEEP_VALUE }];
  return { severity: 'warning', object, message, steps, scenarios: SECRET_SCENARIOS };
}

type ValueTree = Map<string, ValueTree | string>;

/** Lets kubectl write the present values into a values file, so that we never print them. */
function pinning(changing: readonly ChangingCredential[], { renders }: Change) {
  const secret = changing[0]?.installed.holder;
  if (secret?.kind !== 'Secret') return { steps: [{ how: OWN_VALUE }] };
  const tree: ValueTree = new Map();
  const open = changing.filter(({ holder, key, installed }) => {
    const path = renders.valuePaths?.get(`${holder.metadata.namespace}/${nameOf(holder)}/${key}`);
    if (!path || installed.holder !== secret) return true;
    insert(
      tree,
      path,
      `{{index .data ${JSON.stringify(installed.key)} | base64decode | printf "%q"}}`,
    );
    return false;
  });
  const save = (format: string, outputFile: string) => [
    { ...kubectlInNamespaceOf(secret, 'get', kindAndNameOf(secret), '-o', format), outputFile },
  ];
  if (open.some(({ matters }) => matters !== 'perhaps') || tree.size === 0) {
    const where =
      renders.release === undefined ? 'Put the present value into the new manifest.' : OWN_VALUE;
    const how = `${where} This saves it, in base64:`;
    const asEdit = changing.some(({ isGenerated }) => isGenerated) ? OWN_VALUE : KEEP_VALUE;
    return { steps: [{ how, commands: save('yaml', `${nameOf(secret)}-secret.yaml`), asEdit }] };
  }
  const valuesFile = `${nameOf(secret)}-values.yaml`;
  const how = `Pin the present value in ${valuesFile}. Keep that file secret, and pass it to every upgrade:`;
  const commands = save(`go-template=${yamlOf(tree)}`, valuesFile);
  return { steps: [{ how, commands }], solved: { valuesFile } };
}

function insert(tree: ValueTree, [name = '', ...rest]: readonly string[], text: string): void {
  const child = tree.get(name);
  const branch = child instanceof Map ? child : new Map<string, ValueTree | string>();
  tree.set(name, rest.length === 0 ? text : branch);
  if (rest.length > 0) insert(branch, rest, text);
}

/** The spaces keep its braces apart from those of the template. */
function yamlOf(tree: ValueTree | string): string {
  if (typeof tree === 'string') return tree;
  const members = [...tree].map(([name, value]) => `${JSON.stringify(name)}: ${yamlOf(value)}`);
  return `{ ${members.join(', ')} }`;
}

/** Some charts render their Secret only while it does not exist, so an upgrade deletes it. */
export function deletedSecrets(change: Change): Problem[] {
  const problems = new Map<string, Problem>();
  for (const { holder: object, user, matters } of credentialsOf(change.before).values()) {
    // That is left to object-missing.
    if (user.disks.length === 0 && matters === 'perhaps') continue;
    const next = change.after.workloads.get(identityOf(user.object));
    const outcome = change.effect.outcomeOf(object);
    if (!next || object.kind !== 'Secret' || outcome?.action !== 'delete') continue;
    if (!referencesOf(next).some(({ identity }) => identity === identityOf(object))) continue;
    const message = `This upgrade deletes the Secret, but ${kindAndNameOf(next.object)} still needs it for its stored data.`;
    const severity = isConditional(outcome, change) ? 'warning' : 'error';
    const remedy = preventionSteps(outcome, change);
    problems.set(identityOf(object), { severity, object, message, ...remedy });
  }
  return [...problems.values()];
}
