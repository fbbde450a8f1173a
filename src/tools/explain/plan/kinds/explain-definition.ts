// Explains why a CustomResourceDefinition is not served or is stuck in deletion.
import type { CustomResourceDefinition } from '../../../../core/api/generated/types.ts';
import { findCondition, isConditionTrue } from '../../../../core/api/meta/conditions.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { kubectl, plainKubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import {
  buildExplanation,
  truncatedListText,
  makeReason,
  reasonAbout,
  type DerivedExplanation,
  type Reason,
} from '../reason.ts';
import { explainDeletion } from './explain-controller.ts';
import { explainService } from './explain-service.ts';

/**
 * Explains a CRD. `facts` must have either the Services and pods of its conversion webhook's
 * namespace, or no Services at all.
 */
export function explainCrd(
  definition: CustomResourceDefinition,
  facts: ClusterFacts,
): DerivedExplanation {
  const { spec, status } = definition;
  const served = spec.versions.filter((version) => version.served).map(({ name }) => name);
  const isServed = isConditionTrue(status?.conditions, 'Established') && served.length > 0;
  const storage = spec.versions.find((version) => version.storage)?.name;
  const older = (status?.storedVersions ?? []).filter((name) => name !== storage);
  return buildExplanation(definition, {
    summary: isServed
      ? `${spec.names.kind} is served as ${truncatedListText(served)}`
      : `${spec.names.kind} is not served`,
    waits: [
      ...explainEnd(definition),
      ...explainServing(definition, served),
      ...explainWebhook(definition, facts),
    ],
    works: isServed,
    notes: older.map(
      (name) => `objects may still be stored as ${name}, so do not remove that version`,
    ),
  });
}

function explainEnd(definition: CustomResourceDefinition): Reason[] {
  const [deletion] = explainDeletion(definition);
  if (!deletion?.byItself) return deletion ? [deletion] : [];
  const columns =
    'NAMESPACE:.metadata.namespace,NAME:.metadata.name,FINALIZERS:.metadata.finalizers';
  return [
    makeReason('ObjectsRemain', {
      message: 'it is being deleted, but custom resources of its kind still exist',
      since: deletion.since,
      opens: 'wait for the controllers that added their finalizers; list the remaining objects:',
      commands: [plainKubectl('get', nameOf(definition), '-A', '-o', `custom-columns=${columns}`)],
    }),
  ];
}

function explainServing(definition: CustomResourceDefinition, served: readonly string[]): Reason[] {
  const conditions = definition.status?.conditions;
  const commands = [kubectl('edit', definition)];
  const names = findCondition(conditions, 'NamesAccepted');
  if (names?.status === 'False') {
    const message =
      `another CRD of the group ${definition.spec.group} ` +
      `uses one of its names: ${names.message}`;
    const opens = 'choose other names, or delete the other CRD:';
    return [makeReason('NameTaken', { message, since: names.lastTransitionTime, opens, commands })];
  }
  if (served.length === 0) {
    const message = 'none of its versions has served: true';
    return [
      makeReason('NoVersionServed', { message, opens: 'set served: true on a version:', commands }),
    ];
  }
  const schema = findCondition(conditions, 'NonStructuralSchema');
  if (schema?.status === 'True') {
    const message = `its schema is not structural: ${schema.message}`;
    return [
      makeReason('NonStructuralSchema', {
        message,
        opens: 'specify a type for each field:',
        commands,
      }),
    ];
  }
  if (isConditionTrue(conditions, 'Established')) return [];
  const message = 'the API server is about to serve it';
  return [makeReason('NotEstablished', { message, byItself: true })];
}

function explainWebhook(definition: CustomResourceDefinition, facts: ClusterFacts): Reason[] {
  const wanted = definition.spec.conversion?.webhook?.clientConfig?.service;
  if (!wanted || !facts.services) return [];
  const name = `${wanted.namespace}/${wanted.name}`;
  const service = facts.services.find(
    (candidate) => nameOf(candidate) === wanted.name && namespaceOf(candidate) === wanted.namespace,
  );
  if (service) {
    const { waits } = explainService(service, facts);
    return waits.map((reason) => reasonAbout(service, `its conversion webhook ${name}`, reason));
  }
  return [
    makeReason('WebhookFails', {
      message:
        `the Service ${name} of its conversion webhook does not exist, so ` +
        'objects can be read only in their storage version',
      opens: 'install the operator that it belongs to, or correct spec.conversion:',
      commands: [kubectl('edit', definition)],
    }),
  ];
}
