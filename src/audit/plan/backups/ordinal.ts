// CronJobs that run `ordinal backup`. The command fails unless it has stored every volume.
import type { Container, CronJob } from '../../../api/generated/types.ts';
import { controllerOf, nameOf, namespaceOf } from '../../../api/meta/object.ts';
import { labelOf } from '../../../lint/plan/object-names.ts';
import { releaseOf } from '../deleters.ts';
import { objectsOf, timeOf } from '../inventory.ts';
import type { Volume } from '../volume.ts';
import { copyAt, Traces, type BackupSource, type Trace } from './source.ts';

const KINDS: readonly (readonly [RegExp, string])[] = [
  [/^(sts|statefulsets?)$/, 'statefulset'],
  [/^(oset|ordinalsets?)$/, 'ordinalset'],
  [/^(deploy|deployments?)$/, 'deployment'],
  [/^(release|helm)$/, 'release'],
  [/^(ns|namespaces?)$/, 'namespace'],
];
const EVERYTHING = '*';
/** The options of `ordinal backup` that take no value. */
const SWITCH = /^--(without-|no-|ignore-)/;

export const ordinalSchedules: BackupSource = {
  name: "Ordinal's schedules",
  resources: ['cronjobs.batch'],
  index(inventory) {
    const [bySubject, targets] = [new Traces(), new Traces()];
    for (const cronJob of objectsOf<CronJob>(inventory, 'cronjobs.batch')) {
      const pod = cronJob.spec?.jobTemplate.spec?.template.spec;
      for (const container of [...(pod?.initContainers ?? []), ...(pod?.containers ?? [])]) {
        const call = backupCallOf(container, namespaceOf(cronJob));
        if (!call) continue;
        bySubject.add(call.namespace, call.subject, tracesOf(cronJob));
        const mount = container.volumeMounts?.find(({ mountPath }) =>
          `${call.target}/`.startsWith(mountPath.replace(/\/?$/, '/')),
        );
        const claim = pod?.volumes?.find(({ name }) => name === mount?.name)?.persistentVolumeClaim;
        if (claim) targets.add(namespaceOf(cronJob), claim.claimName, [{ isTarget: true }]);
      }
    }
    return (volume) => {
      const namespace = namespaceOf(volume.claim);
      return [
        ...targets.of(namespace, nameOf(volume.claim)),
        ...bySubject.of(EVERYTHING, EVERYTHING),
        ...subjectsOf(volume).flatMap((subject) => bySubject.of(namespace, subject)),
      ];
    };
  },
};

function tracesOf(cronJob: CronJob): Trace[] {
  const copies = copyAt(timeOf(cronJob.status?.lastSuccessfulTime));
  if (cronJob.spec?.suspend) return [...copies, { doubt: `${labelOf(cronJob)} is suspended.` }];
  return copies.length > 0 ? copies : [{ doubt: `${labelOf(cronJob)} has never succeeded.` }];
}

function subjectsOf({ claim, workloads }: Volume): string[] {
  const owners = workloads.flatMap((one) => controllerOf(one) ?? []);
  return [
    EVERYTHING,
    ...workloads.map(labelOf),
    ...owners.map(({ kind, name }) => `${kind.toLowerCase()}/${name}`),
    ...[claim, ...workloads].flatMap((one) => releaseOf(one) ?? []).map((one) => `release/${one}`),
  ];
}

function backupCallOf({ command = [], args = [], env = [], image = '' }: Container, own: string) {
  const words = [...command, ...args].map((word) =>
    word.replaceAll(
      /\$\((\w+)\)/g,
      (all, key) => env.find(({ name }) => name === key)?.value ?? all,
    ),
  );
  const program = words.findIndex((word) => /(^|\/)ordinal(set|\.js)?$/.test(word));
  const start = command.length > 0 ? program + 1 : 0;
  if (words[start] !== 'backup') return undefined;
  const { operands, namespace = own } = parse(words.slice(start + 1));
  const [target, named] = operands;
  const isOurs = start > 0 || /ordinal/.test(image);
  if (target === undefined) return undefined;
  if (named === undefined) {
    return isOurs ? { target, namespace: EVERYTHING, subject: EVERYTHING } : undefined;
  }
  const [name, written = isOurs ? 'sts' : ''] = named.split('/').toReversed();
  const [type = ''] = written.split('.');
  const kind = KINDS.find(([words]) => words.test(type))?.[1] ?? (isOurs ? type : undefined);
  if (kind === 'namespace') return { target, namespace: name, subject: EVERYTHING };
  return kind === undefined ? undefined : { target, namespace, subject: `${kind}/${name}` };
}

function parse(words: string[]) {
  const operands: string[] = [];
  let namespace: string | undefined;
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (!word.startsWith('-')) operands.push(word);
    else if (!SWITCH.test(word)) {
      const [flag, value = words.shift()] = word.split('=');
      if (flag === '-n' || flag === '--namespace') namespace = value;
    }
  }
  return { operands, namespace };
}
