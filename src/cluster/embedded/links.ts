// Connects to the APIs of linked clusters and shares Services with them. Part of the composition
// root; the code is loaded with the first link, export or import.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { LINK_SECRETS, type Link } from '../../core/api/multicluster/link-secret.ts';
import { serviceExports, serviceImports } from '../../core/api/multicluster/service-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { secrets } from '../../core/api/resources.ts';
import { inSequence, type Runnable } from '../../core/base/runnable.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import {
  connectByHttp,
  followLinks,
  type LinkedClusters,
} from '../../core/client/linked-clusters.ts';
import { loadWhenNeeded, lazyRunnable } from '../../core/client/load-when-needed.ts';
import type { OutsideDialer } from '../apiserver/dialers.ts';
import type {
  LinkController,
  LinkControllerOptions,
} from '../multicluster/link/link-controller.ts';
import type { LinkTransport } from '../multicluster/link/link-transport.ts';

export interface LinkSettings {
  readonly dialOutside?: OutsideDialer | undefined;
  readonly controllers: ReadonlySet<string>;
  /**
   * The tunnels to linked clusters. If absent, links have no tunnels and no Services are shared.
   */
  readonly tunnels?: { readonly name: string; loadCarrier(): Promise<LinkTransport> } | undefined;
}

/** `api` is where this process reaches its own API server. */
export function createLinks(
  settings: LinkSettings,
  context: ControllerContext,
  api: LinkControllerOptions['api'],
): { readonly links: LinkedClusters; readonly parts: readonly Runnable[] } {
  const { dialOutside, tunnels } = settings;
  let keeper: LinkController | undefined;
  const wayTo = ({ name, api: { server }, tunnel }: Link) => {
    const down = () => Promise.reject(new Error('the link is down'));
    if (tunnel) return { dial: () => keeper?.openApi(name) ?? down(), tlsServerName: 'kubernetes' };
    const { hostname, port, protocol } = new URL(server);
    const usual = protocol === 'https:' ? 443 : 80;
    const dial = dialOutside?.(hostname.replace(/^\[|\]$/g, ''), Number(port || usual));
    return dial ? { dial } : {};
  };
  const links = followLinks(context.informers, connectByHttp(context, wayTo));
  const load = async () =>
    (await import('../multicluster/link/link-access-controller.ts')).createLinkAccessController;
  const parts = [
    links,
    loadWhenNeeded({ resource: secrets, selection: LINK_SECRETS, load }, context),
  ];
  if (!tunnels || !settings.controllers.has('serviceimport')) return { links, parts };
  const clusterSet = lazyRunnable(async () => {
    const [{ LinkController }, { createServiceImportController }, carrier] = await Promise.all([
      import('../multicluster/link/link-controller.ts'),
      import('../multicluster/serviceimport/serviceimport-controller.ts'),
      tunnels.loadCarrier(),
    ]);
    keeper = new LinkController(context, { carrier, api, name: tunnels.name });
    return inSequence([createServiceImportController(context, keeper), keeper]);
  });
  const when = <T extends KubernetesObject>(resource: ResourceDefinition<T>, selection = {}) =>
    loadWhenNeeded({ resource, selection, load: async () => () => clusterSet }, context);
  const needs = [when(secrets, LINK_SECRETS), when(serviceExports), when(serviceImports)];
  return { links, parts: [...parts, ...needs] };
}
