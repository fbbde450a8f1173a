// Serves Ingresses and Gateways in clusters that run pods. Part of the composition root. The code
// is loaded when the first Ingress or Gateway is created, or at startup if the user specified their
// ports.
import { gatewayClasses, gateways } from '../../core/api/gateway/gateway-resources.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { OWN_CLASS } from '../../core/api/networking/own-classes.ts';
import { ingresses } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { inSequence, type Runnable } from '../../core/base/runnable.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import { loadWhenNeeded, lazyRunnable } from '../../core/client/load-when-needed.ts';
import { issueServer, type KeyedCertificate } from '../../core/pki/certificate-authority.ts';
import { loadSchemaCompilers } from '../apiserver/custom-resources/load-schema-compilers.ts';
import type { Certificates } from '../apiserver/identity/certificates.ts';
import { createDefaultClassKeeper } from '../net/ingress/default-class.ts';
import type { HttpProxy } from '../net/ingress/http-listeners.ts';
import type { HttpRoutingOptions } from '../net/ingress/http-routing.ts';

export interface HttpSettings extends Pick<
  HttpRoutingOptions,
  'asked' | 'takenPorts' | 'portMappings' | 'arePodsPlain' | 'onPorts'
> {
  loadFront(issue: (names: readonly string[]) => KeyedCertificate): Promise<HttpProxy>;
}

export function createIngress(
  { http, controllers }: { http?: HttpSettings | undefined; controllers: ReadonlySet<string> },
  context: ControllerContext,
  { ca, caKey }: Certificates,
): Runnable | undefined {
  const servesIngresses = controllers.has('ingress');
  const servesGateways = controllers.has('gateway');
  if (!http || !(servesIngresses || servesGateways)) return undefined;
  const issue = (names: readonly string[]) =>
    issueServer(
      { certificate: ca, key: caKey },
      { names, nowMs: context.clock.now(), subject: 'ordinal-ingress' },
    );
  const make = async (): Promise<Runnable> => {
    const [{ createHttpRouting }, front] = await Promise.all([
      import('../net/ingress/http-routing.ts'),
      http.loadFront(issue),
      loadSchemaCompilers(),
    ]);
    return createHttpRouting(context, { ...http, front, servesIngresses, servesGateways });
  };
  const routing = lazyRunnable(make);
  const when = <T extends KubernetesObject>(
    resource: ResourceDefinition<T>,
    concerns: (object: T) => boolean = () => true,
  ) => loadWhenNeeded({ resource, concerns, load: async () => () => routing }, context);
  const isTouched = (object: KubernetesObject) =>
    nameOf(object) !== OWN_CLASS || object.metadata.generation !== 1;
  return inSequence([
    ...(Object.values(http.asked).some(Boolean) ? [routing] : []),
    ...(servesIngresses ? [createDefaultClassKeeper(context), when(ingresses)] : []),
    ...(servesGateways ? [when(gateways), when(gatewayClasses, isTouched)] : []),
  ]);
}
