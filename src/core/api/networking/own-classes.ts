// The IngressClass and GatewayClass of the built-in controllers.
import { GATEWAY_GROUP, type GatewayClass } from '../gateway/gateway-resources.ts';
import type { Ingress, IngressClass } from '../generated/types.ts';
import { nameOf } from '../meta/object.ts';

export const OWN_CLASS = 'ordinal';
export const INGRESS_CONTROLLER = 'ordinal.dev/ingress';
export const GATEWAY_CONTROLLER = 'ordinal.dev/gateway';
export const IS_DEFAULT_CLASS = 'ingressclass.kubernetes.io/is-default-class';
const OLD_CLASS = 'kubernetes.io/ingress.class';

export const OWN_INGRESS_CLASS: IngressClass = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: OWN_CLASS, annotations: { [IS_DEFAULT_CLASS]: 'true' } },
  spec: { controller: INGRESS_CONTROLLER },
};

export const CLASS_ACCEPTED = {
  type: 'Accepted',
  status: 'True',
  reason: 'Accepted',
  message: "its Gateways are served on the machine's loopback",
};

export const ownGatewayClass = (now: string): GatewayClass => ({
  apiVersion: `${GATEWAY_GROUP}/v1`,
  kind: 'GatewayClass',
  metadata: { name: OWN_CLASS, generation: 1 },
  spec: { controllerName: GATEWAY_CONTROLLER },
  status: { conditions: [{ ...CLASS_ACCEPTED, observedGeneration: 1, lastTransitionTime: now }] },
});

export const isDefaultClass = ({ metadata }: IngressClass): boolean =>
  metadata.annotations?.[IS_DEFAULT_CLASS] === 'true';

/** The class that an Ingress names, if any. */
export const wantedClass = ({ spec, metadata }: Ingress): string | undefined =>
  spec?.ingressClassName ?? metadata.annotations?.[OLD_CLASS];

/** The class that the Ingress names, or else the default class. */
export function classOf(
  ingress: Ingress,
  classes: readonly IngressClass[],
): IngressClass | undefined {
  const wanted = wantedClass(ingress);
  return classes.find((ingressClass) =>
    wanted === undefined ? isDefaultClass(ingressClass) : nameOf(ingressClass) === wanted,
  );
}

export const isOwnIngress = (ingress: Ingress, classes: readonly IngressClass[]): boolean =>
  classOf(ingress, classes)?.spec?.controller === INGRESS_CONTROLLER;
