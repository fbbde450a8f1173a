// Marks Ordinal's IngressClass as the default as long as no other class is, unless its
// default-class annotation is `false`.
import type { IngressClass } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import {
  INGRESS_CONTROLLER,
  IS_DEFAULT_CLASS,
  isDefaultClass,
  OWN_CLASS,
} from '../../../core/api/networking/own-classes.ts';
import { ingressClasses } from '../../../core/api/other-resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchMapped } from '../../../core/client/watches.ts';

export function createDefaultClassKeeper({
  client,
  informers,
  clock,
  logger,
}: ControllerContext): Runnable {
  const informer = informers.informer(ingressClasses);
  const isRival = (ingressClass: IngressClass) =>
    nameOf(ingressClass) !== OWN_CLASS && isDefaultClass(ingressClass);
  const reconcile = async (name: string) => {
    const own = informer.lister.get({ name });
    if (own?.spec?.controller !== INGRESS_CONTROLLER) return;
    const mark = own.metadata.annotations?.[IS_DEFAULT_CLASS] ?? null;
    const wanted = informer.lister.list().some(isRival) ? null : 'true';
    if (mark === wanted || mark === 'false') return;
    const { resourceVersion } = own.metadata;
    const body = { metadata: { resourceVersion, annotations: { [IS_DEFAULT_CLASS]: wanted } } };
    await client.resource(ingressClasses).patch({ name }, { type: 'merge', body });
  };
  const watches = [watchMapped(informer, () => [OWN_CLASS])];
  return createController({
    name: 'default-ingress-class',
    reconcile,
    watches,
    workers: 1,
    clock,
    logger,
  });
}
