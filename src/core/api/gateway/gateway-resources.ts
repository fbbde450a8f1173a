// The types of the Gateway API that we implement. Their CRDs are in gateway-definitions.ts. Fields
// with defaults are still typed as optional.
import { defineBuiltinResource } from '../define-resource.ts';
import type { LabelSelector } from '../generated/types.ts';
import type { KubernetesObject } from '../meta/object.ts';

export interface GatewayCondition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number | undefined;
  readonly lastTransitionTime?: string;
}

export interface Reference {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
}

export interface RouteKind {
  readonly group?: string;
  readonly kind: string;
}

export interface GatewayClass extends KubernetesObject {
  readonly spec: {
    readonly controllerName: string;
    readonly description?: string;
    readonly parametersRef?: Reference;
  };
  readonly status?: { readonly conditions?: readonly GatewayCondition[] };
}

export interface Listener {
  readonly name: string;
  readonly hostname?: string;
  readonly port: number;
  readonly protocol: string;
  readonly tls?: { readonly mode?: string; readonly certificateRefs?: readonly Reference[] };
  readonly allowedRoutes?: {
    readonly kinds?: readonly RouteKind[];
    readonly namespaces?: { readonly from?: string; readonly selector?: LabelSelector };
  };
}

export interface ListenerStatus {
  readonly name: string;
  readonly attachedRoutes: number;
  readonly supportedKinds: readonly RouteKind[];
  readonly conditions: readonly GatewayCondition[];
}

interface Address {
  readonly type?: string;
  readonly value?: string;
}

export interface Gateway extends KubernetesObject {
  readonly spec: {
    readonly gatewayClassName: string;
    readonly listeners: readonly Listener[];
    readonly addresses?: readonly Address[];
    readonly infrastructure?: { readonly parametersRef?: Reference };
    readonly tls?: { readonly frontend?: object };
  };
  readonly status?: {
    readonly addresses?: readonly Address[];
    readonly conditions?: readonly GatewayCondition[];
    readonly listeners?: readonly ListenerStatus[];
  };
}

export interface ParentReference extends Reference {
  readonly sectionName?: string;
  readonly port?: number;
}

export interface ValueMatch {
  readonly type?: string;
  readonly name: string;
  readonly value: string;
}

export interface RouteMatch {
  readonly path?: { readonly type?: string; readonly value?: string };
  readonly headers?: readonly ValueMatch[];
  readonly queryParams?: readonly ValueMatch[];
  /** A string in an HTTPRoute, and an object in a GRPCRoute. */
  readonly method?:
    | string
    | { readonly type?: string; readonly service?: string; readonly method?: string };
}

export interface HeaderModifier {
  readonly set?: readonly ValueMatch[];
  readonly add?: readonly ValueMatch[];
  readonly remove?: readonly string[];
}

export interface UrlChange {
  readonly hostname?: string;
  readonly path?: { readonly replaceFullPath?: string; readonly replacePrefixMatch?: string };
}

export interface Redirect extends UrlChange {
  readonly scheme?: string;
  readonly port?: number;
  readonly statusCode?: number;
}

export interface RouteFilter {
  readonly type: string;
  readonly requestHeaderModifier?: HeaderModifier;
  readonly responseHeaderModifier?: HeaderModifier;
  readonly requestRedirect?: Redirect;
  readonly urlRewrite?: UrlChange;
}

export interface BackendReference extends Reference {
  readonly port?: number;
  readonly weight?: number;
  readonly filters?: readonly RouteFilter[];
}

export interface RouteRule {
  readonly matches?: readonly RouteMatch[];
  readonly filters?: readonly RouteFilter[];
  readonly backendRefs?: readonly BackendReference[];
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string };
}

export interface ParentStatus {
  readonly parentRef: ParentReference;
  readonly controllerName: string;
  readonly conditions: readonly GatewayCondition[];
}

/** An HTTPRoute or a GRPCRoute. */
export interface Route extends KubernetesObject {
  readonly spec: {
    readonly parentRefs?: readonly ParentReference[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly RouteRule[];
  };
  readonly status?: { readonly parents?: readonly ParentStatus[] };
}

export interface ReferenceGrant extends KubernetesObject {
  readonly spec: {
    readonly from: readonly Omit<Reference, 'name'>[];
    readonly to: readonly Partial<Reference>[];
  };
}

export const GATEWAY_GROUP = 'gateway.networking.k8s.io';
const V1 = `${GATEWAY_GROUP}/v1`;
const categories = ['gateway-api'];
const withStatus = { categories, subresources: ['status'] };

export const gatewayClasses = defineBuiltinResource<GatewayClass>(
  V1,
  ['gatewayclasses', 'GatewayClass'],
  {
    ...withStatus,
    cluster: true,
    shortNames: ['gc'],
  },
);
export const gateways = defineBuiltinResource<Gateway>(V1, ['gateways', 'Gateway'], {
  ...withStatus,
  shortNames: ['gtw'],
});
export const httpRoutes = defineBuiltinResource<Route>(V1, ['httproutes', 'HTTPRoute'], withStatus);
export const grpcRoutes = defineBuiltinResource<Route>(V1, ['grpcroutes', 'GRPCRoute'], withStatus);
/** The version that every release of the CRD serves and stores. */
export const referenceGrants = defineBuiltinResource<ReferenceGrant>(
  `${GATEWAY_GROUP}/v1beta1`,
  ['referencegrants', 'ReferenceGrant'],
  { categories, shortNames: ['refgrant'] },
);
