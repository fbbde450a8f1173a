// The ValidatingAdmissionPolicy that refuses common mistakes in an OrdinalSet at once (OS-111). It
// uses only the CEL of Kubernetes 1.30. The controller finds all other mistakes (OS-109).
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../generated/types.ts';
import { ORDINAL_GROUP, ordinalSets } from './any-set.ts';
import { DROPPED_CLAIMS_RULE } from './dropped-claims-rule.ts';
import {
  all,
  each,
  entryOf,
  isNotNull,
  listOf,
  mapOf,
  NEW,
  OLD,
  text,
  textOf,
  when,
  type Parts,
  bind,
} from './policy-expressions.ts';

export const MISTAKES_POLICY = 'ordinal-set-validation';

/** The request that adds this annotation is not judged. A restore needs that for an invalid set. */
export const RESTORED_INVALID = `${ORDINAL_GROUP}/restored-invalid`;

const POD = 'spec.template.spec';

/** Containers are named, because an update that reorders them has made no new mistake. */
function inContainers({ pod }: Parts, find: (path: string) => string): string {
  const inList = each(entryOf(pod, 'l', '[]'), 'c', find(`${POD}.<<l>>[<<c.name>>]`));
  return each("['initContainers', 'containers']", 'l', inList);
}

const isMalformed = (value: string) => `type(${value}) == string && !isQuantity(${value}.trim())`;
const NO_QUANTITY = 'must be a quantity such as 10Gi, 10G or 500m';

function malformedResources(owner: string, path: string): string {
  const values = entryOf(mapOf(owner, 'resources'), 'side', '{}');
  const message = `${path}.resources.<<side>>.<<k>>: Invalid value: "<<r[k]>>": ${NO_QUANTITY}`;
  const inSide = bind('r', values, each('r', 'k', when(isMalformed('r[k]'), text(message))));
  return each("['requests', 'limits']", 'side', inSide);
}

function malformedQuantities(parts: Parts): string {
  const { spec, pod } = parts;
  const sizeLimit = textOf('v', 'emptyDir.sizeLimit');
  const volume = `${POD}.volumes[<<v.name>>]`;
  const claim = `spec.volumeClaimTemplates[<<${textOf('t', 'metadata.name')}>>].spec`;
  return all(
    inContainers(parts, (path) => malformedResources('c', path)),
    malformedResources(pod, POD),
    each(listOf(spec, 'volumeClaimTemplates'), 't', malformedResources(mapOf('t', 'spec'), claim)),
    each(
      listOf(pod, 'volumes'),
      'v',
      all(
        malformedResources(
          mapOf('v', 'ephemeral.volumeClaimTemplate.spec'),
          `${volume}.ephemeral.volumeClaimTemplate.spec`,
        ),
        when(
          `${sizeLimit} != '' && ${isMalformed(sizeLimit)}`,
          text(`${volume}.emptyDir.sizeLimit: Invalid value: "<<${sizeLimit}>>": ${NO_QUANTITY}`),
        ),
      ),
    ),
  );
}

function requestsAboveLimits(owner: string, path: string): string {
  const request = 'string(requests[k]).trim()';
  const limit = 'string(limits[k]).trim()';
  const isAbove =
    'k in limits && requests[k] != null && limits[k] != null && ' +
    `isQuantity(${request}) && isQuantity(${limit}) && ` +
    `quantity(${request}).isGreaterThan(quantity(${limit}))`;
  const message = `${path}.resources.requests.<<k>>: Invalid value: "<<${request}>>": must be less than or equal to the limit of <<${limit}>>`;
  const lines = each('requests', 'k', when(isAbove, text(message)));
  return bind(
    'requests',
    mapOf(owner, 'resources.requests'),
    bind('limits', mapOf(owner, 'resources.limits'), lines),
  );
}

function missingVolumes(parts: Parts): string {
  const isDeclared =
    `${listOf(parts.pod, 'volumes')}.exists(v, v.name == m.name) || ` +
    `${listOf(parts.spec, 'volumeClaimTemplates')}.exists(t, ${textOf('t', 'metadata.name')} == m.name)`;
  return inContainers(parts, (path) =>
    all(
      ...['volumeMounts', 'volumeDevices'].map((list) => {
        const message = `${path}.${list}: Not found: "<<m.name>>": no volume or claim template has this name`;
        return each(
          listOf('c', list),
          'm',
          when(`${isNotNull('m', 'name')} && !(${isDeclared})`, text(message)),
        );
      }),
    ),
  );
}

function badPortNames(path: string): string {
  const isValid =
    "size(p.name) <= 15 && p.name.matches('^[a-z0-9]+(-[a-z0-9]+)*$') && p.name.matches('[a-z]')";
  const message = `${path}.ports: Invalid value: "<<p.name>>": a name must have at most 15 lower-case letters, digits and single dashes, and at least one letter`;
  return each(
    listOf('c', 'ports'),
    'p',
    when(`${textOf('p', 'name')} != '' && !(${isValid})`, text(message)),
  );
}

function badLabelValues(labels: string, path: string): string {
  const value = 'labels[k]';
  const isValid = `size(${value}) <= 63 && ${value}.matches('^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')`;
  const message = `${path}.<<k>>: Invalid value: "<<${value}>>": a label must have at most 63 letters, digits, dashes, underscores and dots, and begin and end with a letter or a digit`;
  return bind(
    'labels',
    labels,
    each('labels', 'k', when(`${value} != null && !(${isValid})`, text(message))),
  );
}

function unselectedLabels({ spec }: Parts): string {
  const wanted = mapOf(spec, 'selector.matchLabels');
  const message = (key: string, rule: string) =>
    text(
      `spec.template.metadata.labels.<<${key}>>: Invalid value: "<<${entryOf('labels', key)}>>": spec.selector requires ${rule}`,
    );
  const isListed = `(e.key in labels && ${entryOf('labels', 'e.key')} in ${listOf('e', 'values')})`;
  const isRefused =
    `e.operator == 'In' && !${isListed} || e.operator == 'NotIn' && ${isListed} || ` +
    `e.operator == 'Exists' && !(e.key in labels) || e.operator == 'DoesNotExist' && e.key in labels`;
  const lines = all(
    each(
      wanted,
      'k',
      when(
        `!(k in labels) || ${entryOf('labels', 'k')} != ${entryOf(wanted, 'k')}`,
        message('k', `"<<${entryOf(wanted, 'k')}>>"`),
      ),
    ),
    each(
      listOf(spec, 'selector.matchExpressions'),
      'e',
      when(isRefused, message('e.key', `<<e.operator>> (<<${listOf('e', 'values')}.join(', ')>>)`)),
    ),
  );
  return bind('labels', mapOf(spec, 'template.metadata.labels'), lines);
}

const HANDLED = [
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle.postStart',
  'lifecycle.preStop',
];

function severalHandlers(path: string): string {
  return all(
    ...HANDLED.map((field) => {
      const handlers = `['exec', 'httpGet', 'tcpSocket', 'grpc', 'sleep'].filter(h, ${mapOf('c', field)}[?h].orValue(dyn(null)) != null)`;
      const message = `${path}.${field}: Forbidden: may have only one of <<${handlers}.join(' and ')>>`;
      return when(`size(${handlers}) > 1`, text(message));
    }),
  );
}

function valuesBesideSources(path: string): string {
  const message = `${path}.env[<<${textOf('e', 'name')}>>]: Forbidden: may have only one of value and valueFrom`;
  return each(
    listOf('c', 'env'),
    'e',
    when(`${isNotNull('e', 'valueFrom')} && ${textOf('e', 'value')} != ''`, text(message)),
  );
}

function unusedRollingUpdate({ spec }: Parts): string {
  const strategy = mapOf(spec, 'updateStrategy');
  const message = `spec.updateStrategy.rollingUpdate: Forbidden: not allowed with the type <<${strategy}.type>>; set it to null to remove it`;
  return when(
    `${isNotNull(strategy, 'rollingUpdate')} && ${textOf(strategy, 'type')} in ['OnDelete', 'Recreate']`,
    text(message),
  );
}

const FINDERS: Readonly<Record<string, (parts: Parts) => string>> = {
  quantities: malformedQuantities,
  requests: (parts) =>
    all(
      inContainers(parts, (path) => requestsAboveLimits('c', path)),
      requestsAboveLimits(parts.pod, POD),
    ),
  mounts: missingVolumes,
  ports: (parts) => inContainers(parts, badPortNames),
  labels: ({ spec, pod }) =>
    all(
      badLabelValues(mapOf(spec, 'template.metadata.labels'), 'spec.template.metadata.labels'),
      badLabelValues(mapOf(pod, 'nodeSelector'), `${POD}.nodeSelector`),
    ),
  selector: unselectedLabels,
  handlers: (parts) => inContainers(parts, severalHandlers),
  variables: (parts) => inContainers(parts, valuesBesideSources),
  strategy: unusedRollingUpdate,
  images: (parts) =>
    inContainers(parts, (path) =>
      when(`${textOf('c', 'image')} == ''`, text(`${path}.image: Required value`)),
    ),
};

/** The mistakes that an update adds. A stored set with a mistake can thus be scaled and deleted. */
function newMistakes(find: (parts: Parts) => string): string {
  const before = find(OLD);
  const now = find(NEW);
  return `${now}.split('\\n').filter(line, line != '' && !(line in ${before}.split('\\n')))`;
}

export function mistakesPolicy(): [ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding] {
  const { group, resource } = ordinalSets;
  const common = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    metadata: { name: MISTAKES_POLICY },
  } as const;
  const rule = {
    operations: ['CREATE', 'UPDATE'],
    apiGroups: [group],
    apiVersions: ['*'],
    resources: [resource],
  };
  const isMarked = (object: string) =>
    `'${RESTORED_INVALID}' in ${mapOf(`dyn(${object})`, 'metadata.annotations')}`;
  const spec = {
    // An expression that fails must never refuse a set that a StatefulSet would accept.
    failurePolicy: 'Ignore',
    matchConstraints: { resourceRules: [rule] },
    matchConditions: [
      { name: 'has-new-spec', expression: 'oldObject == null || object.spec != oldObject.spec' },
      {
        name: 'is-no-restore',
        expression: `!(${isMarked('object')}) || oldObject != null && ${isMarked('oldObject')}`,
      },
    ],
    variables: [
      { name: 'spec', expression: 'dyn(object.spec)' },
      { name: 'oldSpec', expression: 'oldObject == null ? dyn({}) : dyn(oldObject.spec)' },
      { name: 'pod', expression: `dyn(${mapOf('variables.spec', 'template.spec')})` },
      { name: 'oldPod', expression: `dyn(${mapOf('variables.oldSpec', 'template.spec')})` },
      ...Object.entries(FINDERS).map(([name, find]) => ({ name, expression: newMistakes(find) })),
      ...DROPPED_CLAIMS_RULE.variables,
    ],
    validations: [
      ...Object.keys(FINDERS).map((name) => ({
        expression: `size(variables.${name}) == 0`,
        messageExpression: `variables.${name}.join('; ')`,
        message: `the spec has invalid ${name}`,
      })),
      DROPPED_CLAIMS_RULE.validation,
    ],
  };
  return [
    { ...common, kind: 'ValidatingAdmissionPolicy', spec },
    {
      ...common,
      kind: 'ValidatingAdmissionPolicyBinding',
      spec: { policyName: MISTAKES_POLICY, validationActions: ['Deny'] },
    },
  ];
}
