// Finds the workloads that are configured to connect to a database, and that still exist after the
// upgrade.
import type { Secret, Service } from '../../../core/api/generated/types.ts';
import { matches, selectorFromMap } from '../../../core/api/meta/labels.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { settingsText } from '../../catalog/plan/data/data-paths.ts';
import {
  allContainers,
  objectInNamespaceOf,
  type Workload,
} from '../../catalog/plan/data/workload.ts';
import { imageNameOf } from '../../catalog/plan/image.ts';
import { objectsOfKind, type Application } from './application.ts';
import type { Change } from './change.ts';
import { valuesOf } from './credentials.ts';
import { identityOf } from './object-names.ts';

/**
 * Returns a function that lists the names of the Services through which clients reach a workload.
 */
export function serviceNameFinder(application: Application): (workload: Workload) => string[] {
  const services = objectsOfKind<Service>(application, 'Service')
    .filter(({ spec }) => Object.keys(spec?.selector ?? {}).length > 0)
    .map((service) => ({ service, selector: selectorFromMap(service.spec?.selector ?? {}) }));
  return ({ namespace, labels }) =>
    services
      .filter(
        ({ service, selector }) => namespaceOf(service) === namespace && matches(selector, labels),
      )
      .map(({ service }) => nameOf(service));
}

/**
 * Indexes the workloads that survive the upgrade. The keys are the words in their previous settings
 * that may name a Service or a Secret.
 */
export function remainingClients({ before, after }: Change): Map<string, Workload[]> {
  const mainImageOf = ({ pod }: Workload) => imageNameOf(pod.containers?.[0] ?? {});
  const added = [...after.workloads].filter(([identity]) => !before.workloads.has(identity));
  const addedImages = new Set(added.map(([, workload]) => mainImageOf(workload)));
  const clients = new Map<string, Workload[]>();
  for (const workload of before.workloads.values()) {
    const stays =
      after.workloads.has(identityOf(workload.object)) || addedImages.has(mainImageOf(workload));
    for (const word of stays ? wordsOf(workload, before) : []) append(clients, word, workload);
  }
  return clients;
}

function wordsOf(workload: Workload, application: Application): Set<string> {
  const containers = allContainers(workload);
  const references = containers.flatMap(({ env = [] }) =>
    env.flatMap(({ valueFrom }) => valueFrom?.secretKeyRef ?? []),
  );
  const whole = [
    ...containers.flatMap(({ envFrom = [] }) => envFrom.map(({ secretRef }) => secretRef?.name)),
    ...(workload.pod.volumes ?? []).map(({ secret }) => secret?.secretName),
  ];
  const valuesIn = (name: string | undefined) => {
    const secret = objectInNamespaceOf<Secret>(application, workload, ['Secret', name]);
    return secret ? valuesOf(secret) : new Map<string, string>();
  };
  const encoded = [
    ...references.map(({ name, key }) => valuesIn(name).get(key) ?? ''),
    ...whole.flatMap((name) => [...valuesIn(name).values()]),
  ];
  const text = [
    ...containers.map((container) => settingsText({ container, workload, application })),
    ...encoded.map((value) => Buffer.from(value, 'base64').toString()),
    ...references.map(({ name }) => name),
    ...whole,
  ].join('\n');
  // A part of a path, as in /var/lib/db, is no host.
  return new Set(text.match(/(?<![\w-]|(?<!\/)\/)[a-z][a-z\d-]*(?![\w=-])/g));
}
