// Explains why an Ingress serves no requests: no controller handles it, or its Services have no
// endpoints.
import type { Ingress, IngressServiceBackend } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { ignoredAnnotations } from '../../../../core/api/networking/nginx-annotations.ts';
import { classOf, wantedClass, isOwnIngress } from '../../../../core/api/networking/own-classes.ts';
import { kubectl, plainKubectl, patchCommand, safeNameArgument } from '../command.ts';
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

export function explainIngress(ingress: Ingress, facts: ClusterFacts): DerivedExplanation {
  const addresses = (ingress.status?.loadBalancer?.ingress ?? []).flatMap(
    ({ ip, hostname, ports = [] }) => {
      const host = ip ?? hostname;
      return host && ports.length > 0 ? ports.map(({ port }) => `${host}:${port}`) : (host ?? []);
    },
  );
  const routes = backendsOf(ingress).map((backend) => explainBackend(ingress, backend, facts));
  const untaken = addresses.length > 0 ? [] : [explainController(ingress, facts)];
  // A Service may be behind several paths and ports.
  const reasons = new Map(routes.flat().map((reason) => [reason.message, reason]));
  return buildExplanation(ingress, {
    summary: addresses.length > 0 ? `at ${truncatedListText(addresses)}` : 'no address',
    waits: [
      ...explainDeletion(ingress),
      ...reasons.values(),
      ...explainTls(ingress, facts),
      ...explainAnnotations(ingress, facts),
      ...untaken,
    ],
    works:
      addresses.length > 0 && (routes.length === 0 || routes.some((route) => route.length === 0)),
  });
}

function backendsOf({ spec }: Ingress): IngressServiceBackend[] {
  const paths = (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? []);
  const backends = [spec?.defaultBackend, ...paths.map(({ backend }) => backend)];
  return backends.flatMap((backend) => backend?.service ?? []);
}

function explainBackend(
  ingress: Ingress,
  { name, port }: IngressServiceBackend,
  facts: ClusterFacts,
): Reason[] {
  if (!facts.services) return [];
  const commands = [kubectl('edit', ingress)];
  const service = facts.services.find((candidate) => nameOf(candidate) === name);
  if (!service) {
    const others = facts.services.map(nameOf).filter((other) => other !== 'kubernetes');
    const known = others.length > 0 ? ` (available: ${truncatedListText(others)})` : '';
    const message = `it routes to the Service ${name}, which does not exist`;
    return [
      makeReason('ServiceMissing', {
        message,
        opens: `create it, or specify another Service${known}:`,
        commands,
      }),
    ];
  }
  const ports = service.spec?.ports ?? [];
  const isThere = ports.some((other) =>
    port?.name ? other.name === port.name : other.port === port?.number,
  );
  if (!isThere && service.spec?.type !== 'ExternalName') {
    const has = truncatedListText(
      ports.map(
        (servicePort) => `${servicePort.port}${servicePort.name ? ` (${servicePort.name})` : ''}`,
      ),
    );
    const message =
      `it routes to port ${port?.name || port?.number} of the ` +
      `Service ${name}, which has ${has || 'none'}`;
    return [
      makeReason('NoSuchPort', { message, opens: 'specify a port of the Service:', commands }),
    ];
  }
  const { severity, waits } = explainService(service, facts);
  if (severity === 'well') return [];
  const own = waits.filter(({ reason }) => reason !== 'NoLoadBalancer');
  return own.map((reason) => reasonAbout(service, `service ${name}`, reason));
}

function explainTls(ingress: Ingress, { unfitSecrets }: ClusterFacts): Reason[] {
  const namespace = namespaceOf(ingress);
  const names = new Set((ingress.spec?.tls ?? []).flatMap(({ secretName }) => secretName ?? []));
  return [...names].flatMap((name) => {
    const unfit = unfitSecrets?.get(`${namespace}/${name}`);
    if (!unfit) return [];
    const files = ['--cert=tls.crt', '--key=tls.key', `--namespace=${namespace}`];
    const remove = plainKubectl(
      'delete',
      'secret',
      safeNameArgument(name),
      `--namespace=${namespace}`,
    );
    return makeReason(unfit.reason, {
      message: `${unfit.message}; clients receive a different certificate`,
      opens: 'create the Secret from a certificate and its key, or let an issuer create it:',
      commands: [
        ...(unfit.reason === 'SecretNotFound' ? [] : [remove]),
        plainKubectl('create', 'secret', 'tls', safeNameArgument(name), ...files),
      ],
    });
  });
}

function explainAnnotations(ingress: Ingress, { ingressClasses = [] }: ClusterFacts): Reason[] {
  if (ingressClasses.length === 0 || !isOwnIngress(ingress, ingressClasses)) return [];
  const opens = 'remove these annotations, or install ingress-nginx and use its class:';
  return ignoredAnnotations(ingress).map(({ reason, message }) =>
    makeReason(reason, { message, opens, commands: [kubectl('edit', ingress)] }),
  );
}

function explainController(ingress: Ingress, { ingressClasses: classes }: ClusterFacts): Reason {
  const since = ingress.metadata.creationTimestamp;
  const wanted = wantedClass(ingress);
  const own = classOf(ingress, classes ?? []);
  if (!classes || own) {
    return makeReason('NoAddress', {
      message: `its controller${own ? ` ${own.spec?.controller}` : ''} has not assigned an address`,
      since,
      opens: 'check that the controller is running; see the events:',
      commands: [kubectl('describe', ingress)],
    });
  }
  const [first] = classes;
  if (!first) {
    return makeReason('NoIngressController', {
      message: 'there is no Ingress controller (no IngressClass), so it receives no traffic',
      since,
      opens: 'install one; until then, use `kubectl port-forward` to reach its Services',
      commands: [plainKubectl('get', 'ingressclasses')],
    });
  }
  return makeReason('NoSuchClass', {
    message: wanted
      ? `it requests the IngressClass ${wanted}, which does not exist`
      : 'it specifies no IngressClass, and none is the default',
    since,
    opens: `specify an existing class (${truncatedListText(classes.map(nameOf))}):`,
    commands: [patchCommand(ingress, { spec: { ingressClassName: nameOf(first) } })],
  });
}
